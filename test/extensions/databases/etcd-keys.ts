/** Fills an etcd faster than single writes do. */
import { type EtcdClient, encode } from '../../../src/extensions/databases/etcd/client.ts';

/** etcd's default limit. */
const WRITES_PER_TRANSACTION = 128;

export async function putKeys(client: EtcdClient, keys: readonly string[]): Promise<void> {
  const puts = keys.map((key) => ({ request_put: { key: encode(key), value: encode('1') } }));
  while (puts.length > 0) await client.call('kv/txn', { success: puts.splice(0, WRITES_PER_TRANSACTION) });
}
