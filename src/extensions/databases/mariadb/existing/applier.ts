/**
 * Whether a replica can apply the writes of a run, and whether it still replicates afterwards. A replica that lacks the database stops
 * at the first statement, and then applies nothing of any other database either.
 *
 * Source: the manual of MySQL 8.4, "How Servers Evaluate Replication Filtering Rules".
 */
import { NAME } from '../../existing/existing.ts';
import { hasErrno, quotedName } from '../connection.ts';
import type { SqlReplicaStatus } from './dialect.ts';
import type { ReplicaPoller } from './replica.ts';

const DATABASE_DENIED = 1044;
const UNKNOWN_DATABASE = 1049;

/** `database` is quoted for SQL. */
export interface Obstacle {
  readonly kind: 'missing' | 'hidden';
  readonly database: string;
}

/** Returns null if the replica has the database of the run, or skips its writes. */
export async function applyObstacle(replica: ReplicaPoller, channels: readonly SqlReplicaStatus[], name: string): Promise<Obstacle | null> {
  for (const target of new Set(channels.flatMap((channel) => targetOf(channel, name) ?? []))) {
    const database = quotedName(target);
    try {
      await replica.query(`show tables from ${database} like '${NAME}'`);
    } catch (error) {
      if (!hasErrno(error, UNKNOWN_DATABASE, DATABASE_DENIED)) throw error;
      return { kind: hasErrno(error, UNKNOWN_DATABASE) ? 'missing' : 'hidden', database };
    }
  }
  return null;
}

/** Returns the database in which this channel would create the table of a run; null if its filters certainly skip the table. */
function targetOf(channel: SqlReplicaStatus, name: string): string | null {
  const entries = (filter: string): string[] => `${channel[`replicate_${filter}`] ?? ''}`.split(',').filter((entry) => entry !== '');
  // MariaDB shows a->b, and MySQL (a,b).
  const rewrites = entries('rewrite_db').flatMap((entry) => entry.replace(/^\(|\)$/g, '').split('->'));
  const target = rewrites.find((_, index) => index % 2 === 1 && rewrites[index - 1] === name) ?? name;
  if (entries('do_db').length > 0 ? !entries('do_db').includes(target) : entries('ignore_db').includes(target)) return null;
  const mayMatch = (pattern: string): boolean =>
    `${target}.${NAME}`.toLowerCase().startsWith(pattern.toLowerCase().split(/[%_\\]/)[0] ?? '');
  if (entries('wild_do_table').some(mayMatch)) return target;
  const isIgnored = entries('wild_ignore_table').some((pattern) => pattern.replaceAll('\\', '') === `${target}.%`);
  return isIgnored || [...entries('do_table'), ...entries('wild_do_table')].length > 0 ? null : target;
}

/** Returns a thread of replication that ran before and no longer does, with its error and the repair. */
export function stoppedThread(
  before: readonly SqlReplicaStatus[],
  after: readonly SqlReplicaStatus[],
): { readonly thread: 'io' | 'sql'; readonly text: string } | null {
  for (const [index, channel] of before.entries()) {
    const now = after[index] ?? {};
    const thread = (['io', 'sql'] as const).find(
      (each) => channel[`slave_${each}_running`] === 'Yes' && now[`slave_${each}_running`] !== 'Yes',
    );
    if (thread === undefined) continue;
    const error = now[`last_${thread}_error`];
    const cause = Number(now[`last_${thread}_errno`]) === UNKNOWN_DATABASE ? 'create that database' : 'remove the cause';
    const repair = error ? ` (${error}): ${cause} there, and run \`START REPLICA\`` : ': run `START REPLICA` there';
    return { thread, text: `no longer ${thread === 'io' ? 'receives' : 'applies'} writes${repair}` };
  }
  return null;
}
