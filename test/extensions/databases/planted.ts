/** Makes a follower differ from its leader, as a fault of replication would. */

import { kill } from '../../../src/cluster/faults/process-faults.ts';
import { restart } from '../../../src/cluster/lifecycle/restart.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import type { ClusterState } from '../../../src/cluster/state/cluster-state.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import type { KvRecord } from '../../../src/store/core/record.ts';
import { openSqliteStore } from '../../../src/store/node/store/sqlite.ts';
import { engines } from '../../support/engines.ts';
import { sendPast } from './other-client.ts';

/** Write these keys, and wait until n2 has them, before `plantDifferences`. */
export const PLANTED_KEYS = ['altered', 'missing'];
export const PLANTED_REASONS = ['altered corruption', 'missing lost-update'];

/** A standby of PostgreSQL cannot be written, so it reads a view that hides the table. */
const POSTGRES_VIEW = `
create schema planted;
create view planted.kv as select key, case when key = 'altered' then '0' else value end as value, seq from kv where key <> 'missing'`;
const STATEMENTS = {
  postgres: ['alter system set search_path = planted, public', 'select pg_reload_conf()'],
  mariadb: [`set sql_log_bin = 0; update kv set value = '0' where name = 'altered'; delete from kv where name = 'missing'`],
  redis: ['CONFIG SET replica-read-only no', 'SET altered 0', 'DEL missing', 'HDEL kvctl:versions missing'],
};

/** Returns the differences that `parity` has reported of a follower, in the form and the order of `PLANTED_REASONS`. */
export function reasonsOf({ reasons }: ParityRow): string[] {
  return reasons.map(({ key, reason }) => `${key} ${reason}`).sort();
}

/** Alters one row of n2 and removes another one. The members of etcd cannot be changed one by one. */
export async function plantDifferences({ name, spec, nodes, token }: ClusterState, home?: string): Promise<void> {
  const { port, data_dir: dataDir } = nodes[1]!;
  const { store: engine } = spec;
  if (engine === 'postgres' || engine === 'mariadb' || engine === 'redis') {
    if (engine === 'postgres') {
      await sendPast(engine, nodes[0]!.port + nodes.length, token, POSTGRES_VIEW);
      await new KvClient({ token }).catchUp(nodes[0]!.url, 60_000, new AbortController().signal);
    }
    for (const statement of STATEMENTS[engine]) await sendPast(engine, port + nodes.length, token, statement);
    return;
  }
  await kill(name, ['n2'], 'SIGKILL', { engines, home });
  // The store keeps its digest right, so that only a comparison with the leader finds the differences.
  const store = await openSqliteStore({ dataDir: dataDir!, hasWriterThread: false });
  const altered = { ...(store.get('altered') as KvRecord), value: '0' };
  const replacements = PLANTED_KEYS.map((key) => ({
    key,
    record: null,
    rolledBack: store.get(key) as KvRecord,
    mayLoseAcknowledged: false,
  }));
  await store.commit({ records: [altered], replacements });
  await store.close();
  await restart(name, ['n2'], { engines, home, waitTimeoutMs: 100_000 });
}
