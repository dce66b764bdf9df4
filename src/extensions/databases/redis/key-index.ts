/**
 * Keeps the keys that kvctl has written in order, in a sorted set, so that a page of a list costs only as much as its keys.
 *
 * The set can be missing, because an application can delete it. It is therefore used only if it has as many keys as the hash of
 * the versions. Otherwise, the primary fills it from that hash.
 */
import { compareKeys } from '../../../store/node/store/key-order.ts';
import type { EngineRange } from '../engines/engine.ts';
import type { Client } from './client.ts';

/** Has a field for each key that kvctl has written or deleted. */
export const VERSIONS = 'kvctl:versions';
const INDEX = 'kvctl:keys';
/** For the script that writes a key. */
export const ADD_TO_INDEX = `redis.call('ZADD', '${INDEX}', 0, KEYS[1])`;

const IS_COMPLETE = `redis.call('ZCARD', '${INDEX}') == redis.call('HLEN', '${VERSIONS}')`;
/** Takes the lower bound, the prefix and the limit. No UTF-8 text has the byte 255. Returns nil if the index is incomplete. */
const PAGE = `
if not (${IS_COMPLETE}) then return false end
return redis.call('ZRANGE', '${INDEX}', ARGV[1], '(' .. ARGV[2] .. string.char(255), 'BYLEX', 'LIMIT', 0, ARGV[3])`;
/** One step of a scan, so that other clients are not blocked for long. Takes the cursor, and returns the next one. */
const FILL = `
if ${IS_COMPLETE} then return '0' end
if redis.call('ZCARD', '${INDEX}') > redis.call('HLEN', '${VERSIONS}') then redis.call('DEL', '${INDEX}') end
local found = redis.call('HSCAN', '${VERSIONS}', ARGV[1], 'COUNT', 1000)
for i = 1, #found[2], 2 do redis.call('ZADD', '${INDEX}', 0, found[2][i]) end
return found[1]`;

/** Returns the next keys of a range, deleted ones included; null if the index of this server is incomplete. */
export function indexedKeys(client: Client, { prefix, after, limit }: EngineRange): Promise<string[] | null> {
  const from = compareKeys(after, prefix) < 0 ? `[${prefix}` : `(${after}`;
  return client.sendCommand<string[] | null>(['EVAL_RO', PAGE, '0', from, prefix, `${limit}`]);
}

/** The same without the index. It reads all keys. */
export async function sortedKeys(client: Client, { prefix, after, limit }: EngineRange): Promise<string[]> {
  const known = await client.sendCommand<string[]>(['HKEYS', VERSIONS]);
  const wanted = known.filter((key) => key.startsWith(prefix) && compareKeys(key, after) > 0);
  return wanted.sort(compareKeys).slice(0, limit);
}

/** The replicas get the index through the log. */
export async function fillIndex(primary: Client): Promise<void> {
  let cursor = '0';
  do cursor = await primary.sendCommand<string>(['EVAL', FILL, '0', cursor]);
  while (cursor !== '0');
}
