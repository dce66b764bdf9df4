/** A digest of all data of a small server, for when the logs of two servers cannot show that they have the same. */
import { type Client, infoOf } from './client.ts';

/** The script blocks the server while it reads everything. */
const MAX_BYTES = 16 * 2 ** 20;
const MAX_KEYS = 10_000;

/** Its arguments are the numbers of the databases. The order of keys, fields and members differs between servers, so the parts are sorted. */
const DIGEST = `
local parts = {}
local function add(...) parts[#parts + 1] = redis.sha1hex(cmsgpack.pack(...)) end
for _, db in ipairs(ARGV) do
  redis.call('SELECT', db)
  for _, key in ipairs(redis.call('KEYS', '*')) do
    local kind = redis.call('TYPE', key).ok
    add(db, key, kind, redis.call('PEXPIRETIME', key))
    if kind == 'hash' then
      local cells = redis.call('HGETALL', key)
      for i = 1, #cells, 2 do add(db, key, cells[i], cells[i + 1]) end
    elseif kind == 'set' then
      for _, member in ipairs(redis.call('SMEMBERS', key)) do add(db, key, member) end
    else
      add(db, key, redis.call('DUMP', key))
    end
  end
end
table.sort(parts)
return redis.sha1hex(table.concat(parts))`;

/** Equal digests mean equal data, but equal data can have different digests. Returns null if the data are too large, or not all readable. */
export async function digestOf(client: Client): Promise<string | null> {
  const info = await infoOf(client, 'memory', 'keyspace');
  if (info === null) return null;
  const databases = [...info].filter(([field]) => /^db\d+$/.test(field));
  const keys = databases.reduce((sum, [, counts]) => sum + Number(/^keys=(\d+)/.exec(counts)?.[1]), 0);
  const isSmall = keys <= MAX_KEYS && Number(info.get('used_memory_dataset')) <= MAX_BYTES;
  const hasExpiringFields = databases.some(([, counts]) => /(?:subexpiry|volatile_items)=[1-9]/.test(counts));
  if (!isSmall || hasExpiringFields) return null;
  const numbers = databases.map(([field]) => field.slice('db'.length));
  const ofKeys = await client.sendCommand<string>(['EVAL_RO', DIGEST, '0', ...numbers]);
  const functions = await client.sendCommand(['FUNCTION', 'LIST', 'WITHCODE']);
  return JSON.stringify([ofKeys, functions]);
}
