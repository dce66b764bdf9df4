/** Reads `synchronous_commit` in the session of a load's own write, on a cluster of PostgreSQL with quorum 1. */
import { expect, vi } from 'vitest';
import { connectorOf } from '../../../../../src/bench/workload/connect.ts';
import { databasePortOf } from '../../../../../src/cluster/spec/node-plan.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { engines } from '../../../../support/engines.ts';
import { sendPast } from '../../other-client.ts';

/** A deferred trigger runs at the commit, and so sees the level that counts. */
const NOTE_LEVEL = `
set synchronous_commit = local;
create table if not exists levels (at serial, level text);
create or replace function note_level() returns trigger language plpgsql
  as $$ begin insert into levels (level) values (current_setting('synchronous_commit')); return null; end $$;
drop trigger if exists note_level on kv;
create constraint trigger note_level after insert or update on kv initially deferred for each row execute function note_level()`;

export async function levelOfLoad(name: string, home: string): Promise<unknown> {
  const { nodes, token } = loadState(name, home);
  const leader = nodes.find(({ role }) => role === 'leader') ?? expect.fail('the cluster has no leader');
  const send = (text: string): Promise<unknown> => sendPast('postgres', databasePortOf(leader.port, nodes.length), token, text);
  await send(NOTE_LEVEL);
  vi.stubEnv('KVCTL_HOME', home);
  try {
    const connector = await connectorOf({ name, store: 'postgres', access: { token }, nodes }, engines);
    const connection = (await connector.toLeader(leader, { quorum: 1, delays: [] }))();
    await connection.open();
    expect(await connection.put('level', '1', null).finally(() => connection.close())).toMatchObject({ ok: true });
  } finally {
    vi.unstubAllEnvs();
  }
  return send('select level from levels order by at desc limit 1');
}
