/** Finds the sessions for which the replay of a standby waits. Source: PostgreSQL's manual, "Handling Query Conflicts". */

/** `pg_blocking_pids` ignores the replay, whose locks conflict with all others. Of the snapshots, the oldest one is in the way. */
export const BLOCKING_SESSIONS = `
with client as (select * from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid())
select client.pid as id, client.usename as user from client, pg_stat_activity replay
where replay.backend_type = 'startup' and case
  when replay.wait_event_type = 'Lock' then client.pid in (
    select held.pid from pg_locks held join pg_locks wanted using (database, relation)
    where held.granted and wanted.pid = replay.pid and not wanted.granted)
  when replay.wait_event in ('RecoveryConflictSnapshot', 'BufferPin')
    then age(client.backend_xmin) = (select max(age(backend_xmin)) from client)
  end
order by id`;
