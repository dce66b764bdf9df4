/** The topology of an existing Redis or Valkey, and the settings of its primary that decide what `WAIT` protects. */
import { ErrorReply } from '@redis/client';
import type { Topology } from '../../../traits/advice/topology.ts';
import type { Address } from '../address.ts';
import { type ExistingReplica, managedObstacle } from '../existing/existing.ts';
import { type Client, infoOf } from './client.ts';
import type { Mode } from './role.ts';

type Info = Awaited<ReturnType<typeof infoOf>>;

/** A primary may refuse all writes while too few replicas respond in time. */
interface WriteGuard {
  readonly responding: number;
  /** `min-replicas-to-write`; null if this user may not read it. */
  readonly needed: number | null;
}

interface Reported {
  readonly server: Info;
  readonly persistence: Info;
  readonly mode: Mode;
  readonly guard: WriteGuard | null;
  readonly sentinels: number | null;
}

/** Each Sentinel subscribes to it on the servers that it monitors. */
const SENTINEL_CHANNEL = '__sentinel__:hello';

/** `WAIT` counts every replica that is connected to the primary, and no other. */
export function redisTopology(reported: Reported, followers: readonly ExistingReplica[]): Topology {
  const { server, persistence, guard, sentinels } = reported;
  const obstacle = obstacleOf(reported);
  return {
    source: 'observed',
    primary: {
      is_persistent: persistence?.get('aof_enabled') === '1',
      ...(server?.get('config_file') === '' ? { lacks_config_file: true } : {}),
      ...(guard?.needed ? { min_replicas: guard.needed } : {}),
    },
    replicas: followers.map(({ id, name }) => ({ id, name, condition: 'streaming' })),
    // Sentinel changes neither appendonly nor what clients send.
    ...(sentinels ? { manager: { name: 'Sentinel', sign: `a subscriber of ${SENTINEL_CHANNEL}`, owns_setting: false } } : {}),
    ...(obstacle === null ? {} : { obstacle }),
  };
}

function obstacleOf({ server, mode, persistence }: Reported): string | null {
  if (mode === 'cluster') return 'the server belongs to a cluster, whose failover may promote a replica that lacks acknowledged writes';
  if (server === null) return 'this user may not see the replicas';
  if (isManaged(server)) return managedObstacle(`the operating system ${JSON.stringify(server.get('os'))}`);
  return persistence?.has('aof_enabled') ? null : 'the server does not report whether appendonly is on';
}

function isManaged(server: Info): boolean {
  return /^Amazon (?:ElastiCache|MemoryDB)/.test(server?.get('os') ?? '');
}

/** Snapshots do not prevent this loss: by default, the last one can be an hour old. */
export function restartRisk(server: Info, persistence: Info): string | null {
  if (persistence === null || isManaged(server)) return null;
  const lacksFile = server?.get('config_file') === '';
  if (persistence.get('aof_enabled') === '0') {
    const remedy = lacksFile
      ? 'Run `CONFIG SET appendonly yes`, and add `--appendonly yes` to its command line, because it has no configuration file.'
      : '`CONFIG SET appendonly yes` and `CONFIG REWRITE` turn it on without a restart.';
    return `A restart of the primary deletes acknowledged writes: appendonly is off, so it comes back empty or with its last snapshot, and the replicas copy that. ${remedy}`;
  }
  // CONFIG SET begins with a rewrite of the log. So without any, the server was started with appendonly.
  const wasRewritten = persistence.get('aof_last_rewrite_time_sec') !== '-1' || persistence.get('aof_rewrite_in_progress') === '1';
  if (!lacksFile || !wasRewritten) return null;
  return 'A restart of the primary deletes acknowledged writes unless its command line has `--appendonly yes`: it has no configuration file, and kvctl cannot see the command line.';
}

/** Returns null if the primary takes writes without replicas. */
export async function fetchWriteGuard(client: Client): Promise<WriteGuard | null> {
  const responding = (await infoOf(client, 'replication'))?.get('min_slaves_good_slaves');
  if (responding === undefined) return null;
  const [, needed] = await client.sendCommand<string[]>(['CONFIG', 'GET', 'min-replicas-to-write']).catch(() => []);
  return { responding: Number(responding), needed: needed === undefined ? null : Number(needed) };
}

export function outageOf(guard: WriteGuard | null): string | null {
  if (guard?.needed == null || guard.responding >= guard.needed) return null;
  const advice = 'Start the missing replicas, or lower min-replicas-to-write.';
  return `The server refuses all writes now: min-replicas-to-write is ${guard.needed}, and ${guard.responding} of its replicas answer in time. ${advice}`;
}

/** Returns null if this user may not ask. */
export async function countSentinels(client: Client): Promise<number | null> {
  try {
    return (await client.sendCommand<[string, number]>(['PUBSUB', 'NUMSUB', SENTINEL_CHANNEL]))[1];
  } catch (error) {
    if (error instanceof ErrorReply) return null;
    throw error;
  }
}

export function describeOmittedChecks({ user }: Address, guard: WriteGuard | null, sentinels: number | null): readonly string[] {
  const allow = (command: string): string => `\`ACL SETUSER ${user ?? 'default'} +${command}\` allows that`;
  return [
    guard?.needed === null && `not checked with how few replicas the server refuses writes (min-replicas-to-write): ${allow('config|get')}`,
    sentinels === null && `not checked whether Sentinel monitors the server: ${allow('pubsub|numsub')}`,
  ].filter((line) => line !== false);
}
