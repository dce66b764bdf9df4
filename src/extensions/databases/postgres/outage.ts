/**
 * Says whether every commit hangs at this moment, because the server waits for synchronous standbys that are not connected.
 * Source: PostgreSQL's documentation of `synchronous_standby_names`.
 */
import { count, list } from '../../../lib/text.ts';
import { LOCAL_LEVELS } from '../../../traits/advice/evaluate.ts';

/** For how many standbys a commit waits, of which ones; `names` is null if any standby counts. */
interface Awaited {
  readonly count: number;
  readonly names: readonly string[] | null;
  /** The list as it is written, with any `*`. */
  readonly listed: readonly string[];
  /** True unless the setting begins with ANY. */
  readonly isOrdered: boolean;
}

const SETTING = /^(?:(?:first|any)\s+)?(?:(\d+)\s*\((.*)\)$|(.*))/is;
const ANY = /^\s*any\b/i;
const NAMES = /"((?:[^"]|"")*)"|[^\s,"]+/g;

/** Returns null if commits wait for no standby. */
export function parseStandbyNames(setting: string): Awaited | null {
  const [, count = '1', within, alone = ''] = SETTING.exec(setting.trim()) ?? [];
  const names = [...(within ?? alone).matchAll(NAMES)].map(([text, quoted]) => quoted?.replaceAll('""', '"') ?? text);
  if (names.length === 0) return null;
  return { count: Number(count), names: names.includes('*') ? null : names, listed: names, isOrdered: !ANY.test(setting) };
}

/** Returns for how many standbys a commit waits. */
export function waitsFor(setting: string, level: string): number {
  return LOCAL_LEVELS.includes(level) ? 0 : (parseStandbyNames(setting)?.count ?? 0);
}

/** Returns the quorum if any of these standbys can acknowledge a commit; null if the server waits for certain ones. */
export function presentQuorum(
  { names: setting, level }: Pick<Commits, 'names' | 'level'>,
  standbys: readonly { readonly name: string }[],
): number | null {
  const quorum = waitsFor(setting, level);
  const named = parseStandbyNames(setting)?.names ?? null;
  const isAny = ANY.test(setting) && (named === null || standbys.every(({ name }) => named.includes(name)));
  return quorum === 0 || isAny ? quorum : null;
}

interface Commits {
  /** The server's `synchronous_standby_names` and `synchronous_commit`. */
  readonly names: string;
  readonly level: string;
  /** True if a commit has been waiting for some seconds. */
  readonly hasWaited: boolean;
}

/**
 * @param connected the standbys that the server takes for synchronous ones and that receive the log
 * @returns sentences with the next step; null if commits go on
 */
export function outageOf({ names: setting, level, hasWaited }: Commits, connected: readonly { readonly name: string }[]): string | null {
  const awaited = parseStandbyNames(setting);
  if (awaited === null || waitsFor(setting, level) === 0) return null;
  const { count: needed, names } = awaited;
  const some = names?.length === 1 ? `${names[0]}` : `${needed} of ${list(names ?? [])}`;
  const whom = names === null ? count(needed, 'standby') : some;
  if (connected.length < needed) {
    const there = list(connected.map(({ name }) => name));
    const only = connected.length === 0 ? 'none is connected' : `only ${there} ${connected.length === 1 ? 'is' : 'are'} connected`;
    const missing = count(needed - connected.length, 'more standby', 'more standbys');
    return `Commits hang now: the server waits for ${whom}, and ${only}. Start ${missing}, or let synchronous_standby_names ask for fewer, which gives up copies.`;
  }
  if (!hasWaited) return null;
  const what = `Commits hang now: one has been waiting for ${whom} for seconds, although enough standbys are connected`;
  return `${what}. Check whether these still run and can write to their disks, or take them out of synchronous_standby_names, which gives up their copies.`;
}
