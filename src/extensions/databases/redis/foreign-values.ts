/**
 * Tells the values that kvctl has written from those of an application, which shares the keys of Redis. The name of a key is not enough,
 * because a client without the token could write it before the application does. So each write also stores a digest of its value.
 */
import { ErrorReply } from '@redis/client';
import { KvctlError } from '../../../lib/errors.ts';

const DIGESTS = 'kvctl:digests';
const REFUSAL = 'KVCTLFOREIGN';

/**
 * Returns Lua functions for the beginning of a script. A key with a version but without a digest counts as kvctl's.
 * `valueOf` treats a key of another type, such as a list, as deleted.
 * @param versions the hash that has a field for each key that kvctl has written
 * @param isOwnOnly see `EngineWrite`
 */
export function foreignValueFunctions(versions: string, isOwnOnly: boolean): string {
  return `
local function isForeign(key)
  if redis.call('EXISTS', key) == 0 then return false end
  if redis.call('TYPE', key).ok ~= 'string' then return true end
  local digest = redis.call('HGET', '${DIGESTS}', key)
  if digest then return digest ~= redis.sha1hex(redis.call('GET', key)) end
  return redis.call('HEXISTS', '${versions}', key) == 0
end
local function isHidden(key) return ${isOwnOnly} and isForeign(key) end
local function valueOf(key) return redis.call('TYPE', key).ok == 'string' and not isHidden(key) and redis.call('GET', key) end
local function noteValue(key, value) redis.call('HSET', '${DIGESTS}', key, value and redis.sha1hex(value) or '') end
if KEYS[1] and isHidden(KEYS[1]) then return redis.error_reply('${REFUSAL} key') end`;
}

/** Throws the error of a script, as `unauthorized` if its key has a foreign value. */
export function rethrowScriptError(error: unknown): never {
  if (!(error instanceof ErrorReply && error.message.includes(REFUSAL))) throw error;
  throw new KvctlError(
    'unauthorized',
    'kvctl did not write the value of this key, so the request needs the cluster token as a bearer token',
  );
}
