/** Makes a follower differ from its leader, as a fault of replication would. */
import { kill } from '../../../src/cluster/faults/process-faults.ts';
import { restart } from '../../../src/cluster/lifecycle/restart.ts';
import type { ClusterState } from '../../../src/cluster/state/cluster-state.ts';
import type { KvRecord } from '../../../src/store/core/record.ts';
import { openSqliteStore } from '../../../src/store/node/store/sqlite.ts';
import { sendPast } from '../../databases/other-client.ts';

/** Write these keys, and wait until n2 has them, before `plantDifferences`. */
export const PLANTED_KEYS = ['altered', 'missing'];
export const PLANTED_REASONS = ['altered corruption', 'missing lost-update'];

/** Alters one row of n2 and removes another one, in kvctl's store or in MariaDB. */
export async function plantDifferences({ name, spec, nodes, token }: ClusterState, home?: string): Promise<void> {
  const { port, data_dir: dataDir } = nodes[1]!;
  if (spec.store === 'mariadb') {
    const statements = `set sql_log_bin = 0; update kv set value = '0' where name = 'altered'; delete from kv where name = 'missing'`;
    await sendPast('mariadb', port + nodes.length, token, statements);
    return;
  }
  await kill(name, ['n2'], 'SIGKILL', { home });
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
  await restart(name, ['n2'], { home, waitTimeoutMs: 100_000 });
}
