/**
 * Finds the read endpoint of followers that have another one than the leader: another path, port or header. It tries the reads that the
 * documentation of the submission shows, then the paths in its sources, then the usual ones.
 *
 * Invariant: a read in the result has returned a value that was written at the leader.
 */

import { awakeNow } from '../../../../io/suspension.ts';
import { until } from '../../../../io/wait.ts';
import type { DialectCall, Mapping } from '../../../../store/api/labs/dialect.ts';
import type { LabNode, Servers } from '../servers.ts';
import type { SourceFile } from '../submission/source-settings.ts';
import { Api, freshText, parsedOrText, shows } from './client.ts';
import { send } from './connection.ts';
import { readCalls, templateAround } from './recognise-api.ts';
import { renderRequest } from './render-request.ts';

/** How long a write may take to reach a follower with the delays of its own file, in ms. */
const ARRIVAL_MS = 5_000;
const SEARCH_MS = 30_000;
const READ_MS = 2_000;
const PAUSE_MS = 50;
const MAX_PATHS = 60;
const OK = { status: 200, body: null } as const;
/** A curl command with the lines that continue it. */
const CURL = /\bcurl\b(?:\\\r?\n|[^\n`])*/g;
const SENDS_DATA = /\s(-X\s*["']?(?!GET)[A-Z]|--request\s+["']?(?!GET)[A-Z]|-d\b|--data|--json|-F\b)/;
const PLACEHOLDER = /^(<.*>|:\w+|\{.*\}|\$\{?\w+\}?|\(.*\))$/;

/** Returns the followers, with their own read if they do not return a new value by the usual one. */
export async function withFollowerReads(
  { leader, followers, mapping, timeoutMs }: Servers,
  files: readonly SourceFile[],
  signal: AbortSignal,
): Promise<readonly LabNode[]> {
  const api = new Api({ mapping, timeoutMs }, signal);
  const [key, value] = [freshText('key'), freshText('value')];
  const { outcome } = await api.write(leader, key, value);
  if (outcome !== 'success' || followers.length === 0) return followers;
  const isShown = async () => (await Promise.all(followers.map((peer) => api.read(peer, key)))).some((reading) => shows(reading, value));
  if ((await until(isShown, { withinMs: ARRIVAL_MS, everyMs: PAUSE_MS, signal })) !== null) return followers;
  return (await readFound(followers, readsToTry(mapping, files), { key, value }, signal)) ?? followers;
}

/** Returns the reads that followers may have, the most likely first. */
export function readsToTry(mapping: Mapping, files: readonly SourceFile[]): readonly DialectCall[] {
  return [mapping.read, ...documentedReads(files), ...readCalls(mapping.write)];
}

/** Returns the followers with the first of these reads that shows the value; null if none does. */
export async function readFound(
  followers: readonly LabNode[],
  calls: readonly DialectCall[],
  { key, value }: { readonly key: string; readonly value: string },
  signal: AbortSignal,
): Promise<readonly LabNode[] | null> {
  const endMs = awakeNow() + SEARCH_MS;
  const [first] = followers as [LabNode];
  for (const [port, url] of [first.url, ...(first.otherUrls ?? [])].entries()) {
    for (const call of calls) {
      if (awakeNow() > endMs) return null;
      const { status, answer } = await send({ ...first, url }, renderRequest(call, { key }), READ_MS, signal);
      const body = status !== null && status < 400 ? templateAround(value, key, parsedOrText(answer)) : null;
      if (body === null || status === null) continue;
      const read = { ...call, ok: { status, body } };
      return followers.map((peer) => ({ ...peer, url: [peer.url, ...(peer.otherUrls ?? [])][port] ?? peer.url, read }));
    }
  }
  return null;
}

/** Returns the reads that these files may describe: first those of curl commands, then paths that a program contains. */
export function documentedReads(files: readonly SourceFile[]): DialectCall[] {
  const commands = files.flatMap(({ text }) => text.match(CURL) ?? []).filter((command) => !SENDS_DATA.test(command));
  const shown = commands.flatMap((command) => {
    const [, path] = /(?:https?:\/\/|\s["']?)[\w.${}-]+:[\w${}]+(\/[^\s"']*)/.exec(command) ?? [];
    const headers = [...command.matchAll(/(?:-H|--header)\s+(["'])([\w-]+):\s{0,9}(.{0,1000}?)\1/g)].map(([, , name = '', text = '']) => [
      name,
      text,
    ]);
    const more = headers.length === 0 ? {} : { headers: Object.fromEntries(headers) as Record<string, string> };
    return path === undefined ? [] : callsFor(path, true).map((call) => ({ ...call, ...more }));
  });
  const paths = files.flatMap(({ text }) => [...text.matchAll(/["'`\s](\/[\w./<>:{}$-]{1,80})(?=["'`?\s])/g)].map(([, path = '']) => path));
  return [...shown, ...[...new Set(paths)].slice(0, MAX_PATHS).flatMap((path) => callsFor(path, false))];
}

/** `isExample` says that the path may contain the key of an example. */
function callsFor(text: string, isExample: boolean): DialectCall[] {
  const [path = '', query = ''] = text.split('?');
  const segments = path.replace(/\/$/, '').split('/');
  const get = (at: string, more: Partial<DialectCall> = {}): DialectCall => ({
    method: 'GET',
    path: at === '' ? '/' : at,
    ok: OK,
    ...more,
  });
  const [name] = query.split('=');
  if (name !== undefined && name !== '') return [get(path, { query: { [name]: '{key}' } })];
  const places = segments.filter((segment) => PLACEHOLDER.test(segment));
  if (places.length > 1) return [];
  if (places.length === 1) return [get(segments.map((segment) => (PLACEHOLDER.test(segment) ? '{key}' : segment)).join('/'))];
  const whole = segments.join('/');
  const example = isExample && segments.length > 2 ? [get([...segments.slice(0, -1), '{key}'].join('/'))] : [];
  return [...example, get(`${whole}/{key}`), get(whole, { query: { key: '{key}' } }), get(whole)];
}
