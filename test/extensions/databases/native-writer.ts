/** A client that changes one of kvctl's keys in the database itself. Only etcd gives the key a new version then. */
import type { ClusterState } from '../../../src/cluster/state/cluster-state.ts';
import type { EngineName } from '../../../src/store/api/store.ts';
import { atRate } from '../../e2e/processes/in-use/writer.ts';
import { connectPast, type OtherClient } from './other-client.ts';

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
    etcd: JSON.stringify({ key: btoa('counter'), value: btoa(`${count}`) }),
  });
  let successes = 0;
  // Connections are reused as in an application, because a login for each write would keep a core busy.
  const idle: OtherClient[] = [];
  const stop = atRate(perSecond, async (count) => {
    const client = idle.pop() ?? (await (engine === 'etcd' ? connectToEtcd(port, token) : connectPast(engine, port, token)));
    await client.send(statements(count)[engine]).finally(() => idle.push(client));
    successes += 1;
  });
  return async () => {
    await stop();
    await Promise.all(idle.map((client) => client.close()));
    return successes;
  };
}

/** The client sends the bodies of put requests. */
async function connectToEtcd(port: number, password: string): Promise<OtherClient> {
  const call = async (path: string, body: string, headers: Record<string, string> = {}) => {
    const response = await fetch(`http://127.0.0.1:${port}/v3/${path}`, { method: 'POST', headers, body });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return JSON.parse(text);
  };
  const { token } = await call('auth/authenticate', JSON.stringify({ name: 'root', password }));
  return { send: (body) => call('kv/put', body, { authorization: token }), close: () => undefined };
}
