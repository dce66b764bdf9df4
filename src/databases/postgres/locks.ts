/** Finds the sessions for which the replay of a standby waits. Source: PostgreSQL's manual, "Handling Query Conflicts". */

/** The server names the holders of a lock. Of the snapshots, the oldest one is in the way. */
export const BLOCKING_SESSIONS = `
with client as (select * from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid())
select client.pid as id, client.usename as user from client, pg_stat_activity replay
where replay.backend_type = 'startup' and case
  when replay.wait_event_type = 'Lock' then client.pid = any (pg_blocking_pids(replay.pid))
  when replay.wait_event in ('RecoveryConflictSnapshot', 'BufferPin')
    then age(client.backend_xmin) = (select max(age(backend_xmin)) from client)
  end
order by id`;
