/** Reads what real nodes have. */
import type { ReadResponse } from '../../src/store/api/api.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import { until } from '../cluster/sandbox.ts';
import { expectOk } from '../support/expect-error.ts';
import { call } from '../support/raw-http.ts';
import { type RealCluster, type RealNode, TOKEN } from '../support/real-node.ts';

const client = new KvClient({ token: TOKEN });

/** Reads locally. Returns null if the key is absent. */
export async function valueAt(node: RealNode, key: string): Promise<unknown> {
  const answer = await call(node.port, { path: `/kv/${key}?read=local` });
  return answer.status === 404 ? null : expectOk<ReadResponse>(answer).value;
}

/** Waits until every node shows this value. */
export async function allShow(cluster: RealCluster, key: string, value: unknown): Promise<void> {
  await until(`every node shows ${JSON.stringify(value)} for ${key}`, async () => {
    const seen = await Promise.all(cluster.nodes.map((node) => valueAt(node, key)));
    return seen.every((each) => each === value);
  });
}

/** Waits until all nodes have the same keys, values and versions. */
export async function areEqual(nodes: readonly RealNode[]): Promise<void> {
  await until('all nodes are equal', async () => {
    const headers = await Promise.all(nodes.map(({ url }) => client.dumpHeader(url).catch(() => null)));
    return headers.every((header) => header !== null && header.digest === headers[0]?.digest);
  });
}
