/** Followers that answer reads by asking the leader are not taken for replicas. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { gradeServers } from '../../../src/grader/grade-submission.ts';
import { chosenChecks } from '../../../src/grader/run-checks.ts';
import { areAnsweredLate, verifyLocalReads, type WithoutLeader } from '../../../src/labs/api/local-reads.ts';
import type { LabNode } from '../../../src/labs/servers.ts';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { type Answer, type Request, startStore, USUAL, usual } from '../small-store.ts';

const DELAY_MS = 150;

interface Kind {
  /** True if a follower answers `/read` by asking the leader. Its own data are at `/local_read`. */
  readonly isForwarding?: boolean;
  /** Where the delay of each message is. */
  readonly delays: 'before' | 'after';
  /** True if the second follower keeps the first value of each key. */
  readonly losesUpdates?: boolean;
}

/** Starts a leader that waits for both of its followers. `stops` counts how often it was stopped. */
async function start({ isForwarding = false, delays, losesUpdates = false }: Kind) {
  const stores = [0, 1, 2].map(() => new Map<string, unknown>());
  const down = new Set<string>();
  const found = { stops: 0 };
  const answer = async (node: number, request: Request): Promise<Answer> => {
    const { call } = request;
    const source = isForwarding && call === 'GET /read' ? 0 : node;
    if (down.has(`n${source}`)) return [502];
    if (call !== 'POST /write') return usual({ ...request, call: isForwarding ? call.replace('local_', '') : call }, stores[source]!);
    if (node > 0) return [403];
    const send = async (store: Map<string, unknown>) => {
      if (delays === 'before') await delay(DELAY_MS);
      const kept = losesUpdates && store === stores[2] ? [...store] : [];
      const stored = usual(request, store);
      for (const [key, value] of kept) store.set(key, value);
      await stored;
      if (delays === 'after') await delay(DELAY_MS);
    };
    const stored = usual(request, stores[0]!);
    await Promise.all(stores.slice(1).map(send));
    return stored;
  };
  const nodes = stores.map((_, node) =>
    startStore((request) => (down.has(`n${node}`) ? null : answer(node, request)), { name: `n${node}` }),
  );
  const [leader, ...followers] = (await Promise.all(nodes)) as [LabNode, ...LabNode[]];
  const withoutLeader: WithoutLeader = (work) => {
    down.add(leader.name);
    found.stops += 1;
    return work().finally(() => down.clear());
  };
  const servers = { leader, followers, quorum: 2, delay: null, isDurable: false, timeoutMs: 2_000, otherFollowerCount: 0 };
  return { servers, withoutLeader, found, signal: new AbortController().signal };
}

const SOURCES = [{ name: 'app.js', text: "if (url.pathname === '/local_read') show(data);" }];

test.each([
  ['that ask the leader are read as their sources say', { isForwarding: true, delays: 'before' }, SOURCES, '/local_read', false],
  ['that ask the leader, and have no other read, are not read', { isForwarding: true, delays: 'before' }, [], undefined, true],
  ['that respond late show their own data', { delays: 'after' }, SOURCES, undefined, false],
] as const)('followers %s', async (_what, kind, texts, path, asksLeader) => {
  const { servers, withoutLeader, found, signal } = await start(kind);
  const reads = await verifyLocalReads({ ...servers, mapping: USUAL }, withoutLeader, texts, signal);
  expect([...reads.followers.map(({ read }) => read?.path), reads.mapping.followerRead?.path]).toEqual([path, path, path]);
  expect([reads.asksLeader, found.stops]).toEqual([asksLeader, 1]);
});

test('a leader is not stopped if its followers get the writes later', async () => {
  const { servers, withoutLeader, found, signal } = await start({ delays: 'before' });
  const reads = await verifyLocalReads({ ...servers, mapping: USUAL }, withoutLeader, [], signal);
  expect(reads).toEqual({ followers: servers.followers, mapping: USUAL, asksLeader: false });
  expect(found.stops).toBe(0);
});

test.each([
  ['one late response does not make servers without delays seem delayed', 0, 1_000, false],
  ['one late read does not hide delays', 100, -1_000, true],
])('%s', (_what, usualGapMs, oddGapMs, isDelayed) => {
  const gapsMs = [oddGapMs, ...Array<number>(9).fill(usualGapMs)];
  const writes = gapsMs.map((gapMs) => ({ quorum: 1, answerMs: 1_005 + gapMs, arrivals: [{ afterMs: 0, byMs: 1_005 }] }));
  expect(areAnsweredLate(writes)).toBe(isDelayed);
});

test('nothing is said of replicas that were not seen', async () => {
  const { servers, signal } = await start({ isForwarding: true, delays: 'before' });
  const step = <T>(_: string, work: (progress: never) => Promise<T>) => work({ detail() {}, title() {} } as never);
  const run = { out: { step, note() {}, warn() {} } as never, signal };
  const checks = chosenChecks(['leader-only', 'at-quorum', 'after-quorum', 'late-writes', 'parity']);
  const report = await gradeServers({ ...servers, name: 'x', addresses: new Map(), control: null }, { checks, timeout: 2_000 }, run);
  expect(Object.fromEntries(report.checks.map(({ id, verdict }) => [id, verdict]))).toEqual({
    'leader-only': 'pass',
    'at-quorum': 'unknown',
    'after-quorum': 'unknown',
    'late-writes': 'unknown',
    parity: 'unknown',
  });
  expect(report.checks.find(({ id }) => id === 'parity')?.why).toContain('seems to ask it');
});

const COMMANDS = ['bench', 'parity'] as const;

/** Runs the command on servers of this kind, with a mapping file if its text is given. */
async function runOn(kind: Kind, command: (typeof COMMANDS)[number], mapping?: string) {
  const { servers } = await start(kind);
  using home = new Home();
  const args = [command, '--leader', servers.leader.url, '--follower', servers.followers.map(({ url }) => url).join()];
  if (command === 'bench') args.push('--quorums', '2', '--writes', '20', '--out', join(home.path, 'run'));
  if (mapping !== undefined) {
    const file = join(home.path, 'mapping.yaml');
    writeFileSync(file, mapping);
    args.push('--mapping', file);
  }
  const { exitCode, stdout, stderr } = await runHere(home, args);
  // 5: the machine was too busy for a reliable mean.
  return { exitCode: command === 'bench' && exitCode === 5 ? 0 : exitCode, stdout, text: `${stdout}${stderr}`.replace(/\s+/g, ' ') };
}

test.for(COMMANDS)('%s says that parity was not checked, and exits with 0', async (command) => {
  const { exitCode, stdout, text } = await runOn({ isForwarding: true, delays: 'before' }, command);
  expect(text).toMatch(/not checked.*forward reads to the leader/i);
  expect(stdout).not.toMatch(/matched|are in sync|was read|read at/);
  expect(exitCode).toBe(0);
});

test.for(COMMANDS)('%s finds the lost updates of followers that only seem to forward reads', { timeout: 90_000 }, async (command) => {
  const { exitCode, text } = await runOn({ delays: 'after', losesUpdates: true }, command);
  expect(text).not.toMatch(/not checked|forward reads/i);
  expect(exitCode).toBe(3);
});

test.for(COMMANDS)('%s trusts the `followerRead` of a mapping file', async (command) => {
  const { exitCode, text } = await runOn({ delays: 'after' }, command, JSON.stringify({ followerRead: USUAL.read }));
  expect(text).not.toMatch(/not checked|forward reads/i);
  expect(exitCode).toBe(0);
});
