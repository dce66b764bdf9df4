/** A client that changes one of kvctl's keys in the database itself. Only etcd gives the key a new version then. */
import type { ClusterState } from '../../../src/cluster/state/state-file.ts';
import type { EngineName } from '../../../src/store/api/store.ts';
import { sendPast } from '../../databases/other-client.ts';
import { atRate } from './writer.ts';

/** Write the key `counter` with kvctl first. Returns the function that stops the client, and returns its number of successes. */
export function writeNatively({ spec, nodes, token }: ClusterState, perSecond: number): () => Promise<number> {
  const engine = spec.store as EngineName;
  const port = nodes.find(({ role }) => role === 'leader')!.port + nodes.length;
  const statements = (count: number) => ({
    postgres: `set synchronous_commit = off; update kv set value = '${count}' where key = 'counter'`,
    // A commit keeps its row locked while it waits for a replica, so most writes go to new rows.
    mariadb:
      count % 10 === 0 ? `update kv set value = '${count}' where name = 'counter'` : `insert into kv values ('native-${count}', '1', 1, 0)`,
    redis: 'INCR counter',
  });
  let successes = 0;
  const stop = atRate(perSecond, async (count) => {
    if (engine === 'etcd') await putInEtcd(port, token, count);
    else await sendPast(engine, port, token, statements(count)[engine]);
    successes += 1;
  });
  return () => stop().then(() => successes);
}

async function putInEtcd(port: number, password: string, count: number): Promise<void> {
  const call = async (path: string, body: object, headers: Record<string, string> = {}) => {
    const response = await fetch(`http://127.0.0.1:${port}/v3/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return JSON.parse(text);
  };
  const { token } = await call('auth/authenticate', { name: 'root', password });
  await call('kv/put', { key: btoa('counter'), value: btoa(`${count}`) }, { authorization: token });
}
