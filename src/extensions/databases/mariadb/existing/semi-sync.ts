/** What a primary reports about its semi-synchronous replication, and what follows from that for its clients. */
import { until } from '../../../../io/wait.ts';
import { count } from '../../../../lib/text.ts';
import type { Ms } from '../../../../lib/units.ts';
import { HANG_MS } from '../../existing/existing.ts';
import type { Connection } from '../connection.ts';

/** MySQL's newer plugin has "source" and "replica" in its names, where the older one and MariaDB have "master" and "slave". */
const PREFIX = /^rpl_semi_sync_(?:master|source)_/;

export interface Counters {
  /** False after a timeout: commits do not wait until enough replicas have caught up. */
  readonly isWaiting: boolean;
  readonly replicas: number;
  /** The sessions whose commits wait now. */
  readonly waiting: number;
  /** The commits that replicas acknowledged. */
  readonly acknowledged: number;
  /** The commits that no replica acknowledged. */
  readonly unprotected: number;
}

export interface SemiSync {
  /** For how many replicas a commit is to wait; 0 if semi-synchronous replication is off. */
  readonly quorum: number;
  readonly timeoutMs: Ms;
  /** The variable with which commits stop waiting as soon as too few replicas are connected; null unless it is set that way. */
  readonly skipsTimeoutBy: string | null;
  /** How the names of this server begin; empty without the plugin. */
  readonly prefix: string;
  readonly settings: Readonly<Record<string, string>>;
  readonly counters: Counters;
}

export async function semiSyncOf(primary: Connection): Promise<SemiSync> {
  const variables = await primary.show(`global variables like 'rpl_semi_sync%'`);
  const own = withoutPrefix(variables);
  const isShown = (name: string): boolean => PREFIX.test(name) && /_(?:enabled|timeout|wait_point|count)$/.test(name);
  const settings = [...variables].filter(([name]) => isShown(name));
  const wanted = Number(own.get('wait_for_replica_count') ?? own.get('wait_for_slave_count') ?? 1);
  return {
    quorum: own.get('enabled') === 'ON' ? wanted : 0,
    timeoutMs: Number(own.get('timeout')),
    skipsTimeoutBy: [...variables].find(([name, value]) => /_wait_no_(?:slave|replica)$/.test(name) && value === 'OFF')?.[0] ?? null,
    prefix: PREFIX.exec(settings[0]?.[0] ?? '')?.[0] ?? '',
    settings: settings.length === 0 ? { 'semisynchronous plugin': 'not installed' } : Object.fromEntries(settings),
    counters: await countersOf(primary),
  };
}

export async function countersOf(primary: Connection): Promise<Counters> {
  const own = withoutPrefix(await primary.show(`global status like 'rpl_semi_sync%'`));
  const numberOf = (name: string): number => Number(own.get(name) ?? 0);
  return {
    isWaiting: own.get('status') === 'ON',
    replicas: numberOf('clients'),
    waiting: numberOf('wait_sessions'),
    acknowledged: numberOf('yes_tx'),
    unprotected: numberOf('no_tx'),
  };
}

/** Why commits hang, or why it is unknown whether they return. Both are null if they return. */
export interface Commits {
  readonly outage: string | null;
  readonly unverified: string | null;
}

const RETURNING: Commits = { outage: null, unverified: null };
const POLL_MS: Ms = 50;

/**
 * Finds out without a write whether commits return. The number of connected replicas does not tell, because the connection of a
 * replica that has stopped responding stays open. So either enough of them respond, or the server acknowledges another client's commit.
 *
 * @param responding the semi-synchronous replicas that have responded to kvctl
 */
export async function checkCommits(primary: Connection, semiSync: SemiSync, responding: number): Promise<Commits> {
  const { quorum, counters: first, timeoutMs } = semiSync;
  if (quorum === 0 || !first.isWaiting) return RETURNING;
  const hang = `Commits hang now for ${timeoutMs / 1_000} s, and then succeed unprotected`;
  if (first.replicas < quorum) return { ...RETURNING, outage: `${hang}: ${lackOf(semiSync)}` };
  let now = first;
  const isReturning = async (): Promise<boolean> => {
    now = await countersOf(primary);
    return now.acknowledged > first.acknowledged || !now.isWaiting || (now.waiting === 0 && responding >= quorum);
  };
  if (await until(isReturning, { withinMs: HANG_MS, everyMs: POLL_MS })) return RETURNING;
  if (now.waiting > 0) {
    const seen = `${count(now.waiting, 'session')} waiting, and no commit was acknowledged in ${HANG_MS / 1_000} s`;
    return {
      ...RETURNING,
      outage: `${hang}: ${seen}. Check whether the replicas run and can reach the primary, or wait for fewer, which gives up copies.`,
    };
  }
  const needed = `the server waits for ${count(quorum, 'semi-synchronous replica')}, and kvctl reached ${responding}`;
  return { ...RETURNING, unverified: `It is unknown whether commits return: ${needed}.` };
}

/** Returns a warning if the server has stopped waiting, or would stop without a timeout. */
export function riskOf(semiSync: SemiSync): string | null {
  const { quorum, counters, skipsTimeoutBy } = semiSync;
  if (quorum === 0) return null;
  if (counters.isWaiting)
    return skipsTimeoutBy && `Commits go on unprotected as soon as too few replicas are connected, because ${skipsTimeoutBy} is OFF.`;
  const next =
    counters.replicas < quorum ? lackOf(semiSync) : 'it waits again when its replicas have caught up. Check why they are behind.';
  return `Commits are unprotected now, because the server has stopped waiting for replicas: ${next}`;
}

function lackOf({ quorum, counters: { replicas }, prefix }: SemiSync): string {
  const setting = `rpl_semi_sync_${prefix.includes('source') ? 'replica' : 'slave'}_enabled = ON`;
  const connected = `${replicas === 0 ? 'none' : `only ${replicas}`} ${replicas > 1 ? 'are' : 'is'} connected`;
  return `it needs ${count(quorum, 'semi-synchronous replica')}, and ${connected}. Start ${quorum - replicas} more with ${setting}, or wait for fewer, which gives up copies.`;
}

export function remarksOn({ quorum, counters, prefix }: SemiSync): readonly string[] {
  if (quorum === 0 || counters.unprotected === 0) return [];
  return [`${count(counters.unprotected, 'commit')} succeeded without the acknowledgement of a replica (R${prefix.slice(1)}no_tx)`];
}

function withoutPrefix(values: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map([...values].filter(([name]) => PREFIX.test(name)).map(([name, value]) => [name.replace(PREFIX, ''), value]));
}
