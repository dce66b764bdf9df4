/**
 * After a command that changes the quorum, a node or a link, a note says if writes fail, and its advice makes them succeed. `status`, the
 * dashboard and a scenario say the same about that state.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { shownOf } from '../../../../../src/extensions/pages/browser/shown.ts';
import { Observer } from '../../../../../src/extensions/pages/dashboard/observer.ts';
import { DashboardFeed } from '../../../../../src/extensions/pages/model/dashboard-feed.ts';
import type { DashboardLine } from '../../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { Prng } from '../../../../../src/lib/prng.ts';
import { runHere, succeed } from '../../../../cli/here.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { consecutiveSeeds } from '../../../../support/seeds.ts';
import { after } from '../../browser/lines.ts';

const COMMANDS_PER_SEED = 20;
const FOLLOWERS = 4;
const NODES = Array.from({ length: FOLLOWERS + 1 }, (_, index) => `n${index + 1}`);
const TIMEOUT_MS = 600_000;

homePerTest();

async function up(...options: readonly string[]): Promise<void> {
  const port = await freePorts(NODES.length);
  await succeed(home, 'up', '--followers', `${FOLLOWERS}`, '--quorum', '2', '--delay', '0', '--port', `${port}`, ...options);
}

interface Row {
  readonly node: string;
  readonly state: string;
  readonly is_connecting?: true;
}

async function readRows(): Promise<readonly Row[]> {
  return JSON.parse(await succeed(home, 'status', '--json')).nodes;
}

/** Draws nodes to which the command can apply, so that most commands succeed. */
function drawCommand(prng: Prng, rows: readonly Row[]): string[] {
  const some = (...states: readonly string[]): string[] => {
    const ids = rows.filter(({ state }) => states.includes(state)).map(({ node }) => node);
    const first = ids[prng.int(Math.max(1, ids.length))];
    return ids.filter((id) => id === first || prng.int(5) === 0);
  };
  const [one = '', ...others] = some('running');
  const choices = [
    ['quorum', `${prng.int(FOLLOWERS + 1)}`],
    ['kill', some('running', 'paused').join()],
    ['pause', some('running').join()],
    ['resume', some('paused').join()],
    ['restart', some('stopped').join(), '--wait-timeout', '10s'],
    ['partition', some('running').join()],
    ['partition', one, others.join(), '--one-way'],
    ['heal', some('running').join()],
    ['heal'],
  ].filter((words) => !words.includes(''));
  return choices[prng.int(choices.length)] as string[];
}

/** Returns the commands of each way in the note; null if there is no note. A dry run only asks, so it is no way back. */
function waysIn(stderr: string): string[][][] | null {
  const [, advice] = /^every write fails: .*\n(.*)/m.exec(stderr) ?? [];
  const ways = advice?.split(', or ').filter((way) => !way.includes('--dry-run'));
  return ways?.map((way) => [...way.matchAll(/`kvctl ([^`]+)`/g)].map(([, words = '']) => words.split(' '))) ?? null;
}

const settle = () =>
  until(
    'no follower is connecting',
    async () => !(await readRows()).some((row) => row.is_connecting || row.state === 'unreachable'),
    60_000,
  );

/** A write that must succeed gets the time of a busy machine. */
async function canWrite(timeout = '30s'): Promise<boolean> {
  return (await runHere(home, ['put', 'key', 'value', '--timeout', timeout])).exitCode === 0;
}

/** Fails if the screen advises a command twice, with the same or with different nodes. With other options, it is another command. */
function expectEachCommandOnce(screen: string, story: readonly string[]): void {
  const commands = [...screen.matchAll(/`kvctl ([^`]+)`/g)].map(([, words = '']) => words.replace(/ [n\d,]+/g, ''));
  expect(commands, `${story.join('')}${screen}`).toEqual([...new Set(commands)]);
}

test.each(consecutiveSeeds(3))(
  'seed %i: the note appears exactly if a write fails, and its advice makes the write succeed',
  async (seed) => {
    await up();
    const prng = new Prng(seed);
    const story: string[] = [];
    const type = async (words: readonly string[]) => {
      const ran = await runHere(home, words);
      story.push(`$ kvctl ${words.join(' ')}  (exit code ${ran.exitCode})\n${ran.marked}`);
      expectEachCommandOnce(ran.marked, story);
      await settle();
      return ran;
    };
    for (let step = 0; step < COMMANDS_PER_SEED; step += 1) {
      const { exitCode, stderr } = await type(drawCommand(prng, await readRows()));
      if (exitCode !== 0) continue;
      const ways = waysIn(stderr);
      expect(await canWrite(ways === null ? '30s' : '1s'), story.join('')).toBe(ways === null);
      // Some commands must meet a cluster whose writes fail already. On a stopped cluster, their result says so instead of a note.
      const isStopped = (await readRows()).every(({ state }) => state === 'stopped');
      if (ways === null || (prng.int(3) === 0 && !isStopped)) continue;
      for (const words of ways[prng.int(ways.length)] ?? []) await type(words);
      expect(await canWrite(), story.join('')).toBe(true);
    }
  },
  TIMEOUT_MS,
);

test(
  'with automatic failover, the note claims a failure only if the next leader cannot end it',
  async () => {
    await up('--failover', '1s');
    const noteOf = async (...words: string[]) => (await runHere(home, words)).stderr;
    const leaderOf = async (): Promise<string | null> => JSON.parse(await succeed(home, 'status', '--json')).leader;

    const cutOff = await leaderOf();
    expect(await noteOf('partition', 'leader')).not.toContain('every write fails');
    await until('another node leads', async () => ![cutOff, null].includes(await leaderOf()), 60_000);
    expect(await canWrite()).toBe(true);
    expect(await noteOf('heal')).not.toMatch(/writes? fail/);

    for (const [fault, recovery] of [
      ['pause', ['resume', 'all']],
      ['kill', ['restart']],
    ] as const) {
      await settle();
      expect(await noteOf(fault, 'leader')).not.toMatch(/writes? fail/);
      expect(await canWrite()).toBe(true);
      expect(await noteOf(...recovery)).not.toMatch(/writes? fail/);
    }

    await succeed(home, 'quorum', `${FOLLOWERS}`);
    const [way = []] = waysIn(await noteOf('kill', 'leader')) ?? [];
    expect(await canWrite('5s')).toBe(false);
    for (const words of way) await succeed(home, ...words);
    expect(await canWrite()).toBe(true);
  },
  TIMEOUT_MS,
);

/** What a screen says about writes: they succeed, they succeed after a failover, or they fail until the user acts. */
type Outlook = 'succeed' | 'fail over' | 'fail';

/** Returns null for the moment after an election, in which the dashboard does not say whether the new leader will reach its quorum. */
function outlookIn(screen: string): Outlook | null {
  if (screen.includes('is contacting the other nodes before it leads')) return null;
  const promisesFailover = /another node takes over|about to replace the leader|for another leader|Automatic failover begins/;
  if (promisesFailover.test(screen)) return 'fail over';
  return /(?<!If one more fails, )every write fails/i.test(screen) ? 'fail' : 'succeed';
}

/** Returns the headline of a dashboard that is opened now. */
async function readHeadline(): Promise<string> {
  const lines: DashboardLine[] = [];
  const seen = new AbortController();
  const onLines = (more: readonly DashboardLine[]): void => {
    lines.push(...more);
    seen.abort();
  };
  const find = () => loadState('default', home.path);
  await new Observer({ find, feed: new DashboardFeed(), rate: () => 0, lostIn: () => null, onLines }).run(seen.signal);
  const state = after(...lines);
  const { finding, reason } = shownOf(state, state.feed.atMs, 'real').headline;
  return `${finding} ${reason}\n`;
}

/** Returns faults of up to two followers, and then one of the leader. The candidate is a follower without a fault. */
function drawFaults(prng: Prng): { readonly faults: readonly (readonly [string, string])[]; readonly candidate: string } {
  const followers = NODES.slice(1);
  const [candidate = ''] = followers.splice(prng.int(FOLLOWERS), 1);
  const affected = [...followers.slice(0, prng.int(3)), 'n1'];
  return { faults: affected.map((id) => [['kill', 'pause', 'partition'][prng.int(3)] ?? '', id]), candidate };
}

/** Returns what a scenario with these faults reports of the promotion, which is expected to have this outcome. */
async function promoteInScenario(cluster: object, faults: readonly object[], promote: object): Promise<string> {
  const steps = [{ put: { key: 'key', value: 1 } }, ...faults, { promote }];
  writeFileSync(join(home.path, 'same.json'), JSON.stringify({ name: 'same', cluster, steps }));
  const [port, out] = [await freePorts(NODES.length), join(home.path, 'run')];
  const options = ['--port', `${port}`, '--initial-warmup', '0', '--no-report', '--out', out];
  const { exitCode, marked } = await runHere(home, ['run', join(home.path, 'same.json'), ...options]);
  expect(exitCode, `${JSON.stringify(steps)}\n${marked}`).toBe(0);
  return JSON.parse(readFileSync(join(out, 'summary.json'), 'utf8')).steps.at(-1).detail;
}

test.each(consecutiveSeeds(6).flatMap((seed) => [[seed, 'off'] as const, [seed, '1s'] as const]))(
  'seed %i, failover %s: the command, status, the dashboard and a scenario agree with each other, and with what happens',
  async (seed, failover) => {
    const prng = new Prng(seed);
    const quorum = 1 + prng.int(FOLLOWERS);
    const { faults, candidate } = drawFaults(prng);
    await up('--failover', failover, '--quorum', `${quorum}`);
    expect(await canWrite()).toBe(true);
    const story = [`quorum ${quorum}\n`];
    let outlook: Outlook = 'succeed';
    for (const words of faults) {
      const { marked: command } = await runHere(home, words);
      const status = await succeed(home, 'status');
      const headline = await readHeadline();
      story.push(`$ kvctl ${words.join(' ')}\n${command}$ kvctl status\n${status}${headline}`);
      for (const screen of [command, status]) expectEachCommandOnce(screen, story);
      const outlooks = [command, status, headline].flatMap((screen) => outlookIn(screen) ?? []);
      outlook = outlooks.includes('fail') ? 'fail' : 'succeed';
      // A failover may end between two of the questions.
      const agreeing: readonly Outlook[] = outlook === 'fail' ? ['fail'] : ['succeed', 'fail over'];
      expect(agreeing, story.join('')).toEqual(expect.arrayContaining(outlooks));
      if (outlook === 'fail') expect(await canWrite('4s'), story.join('')).toBe(false);
      else await until(`a write succeeds\n${story.join('')}`, () => canWrite('2s'), 60_000);
    }
    // After a failover, the scenario might have another leader.
    const { leader } = JSON.parse(await succeed(home, 'status', '--json'));
    if (leader !== null && leader !== 'n1') return;

    const headline = await readHeadline();
    const dryRun = await runHere(home, ['promote', candidate, '--dry-run', '--wait-timeout', '3s']);
    story.push(dryRun.marked);
    if (/or promote another node\./.test(headline)) expect(dryRun.exitCode, story.join('')).toBe(0);
    await succeed(home, 'down', '--purge');
    const cluster = { followers: FOLLOWERS, quorum, failover, delay: 0 };
    const steps = faults.map(([kind, id]) => ({ [kind]: id }));
    const detail = await promoteInScenario(cluster, steps, { node: candidate, expect: dryRun.exitCode === 0 ? 'ok' : 'refused' });
    const missingIn = (text: string): string | undefined => /missing: ([n\d, ]+\d)/.exec(text)?.[1];
    if (dryRun.exitCode !== 0) expect(missingIn(detail), `${story.join('')}${detail}`).toBe(missingIn(dryRun.stderr) ?? 'some node');
  },
  TIMEOUT_MS,
);

test('without a leader, status and the dashboard show a partition, and its end', async () => {
  await up();
  await succeed(home, 'kill', 'n1', 'n4');
  await succeed(home, 'partition', 'n3');
  expect(await succeed(home, 'status')).toMatch(/^n3 +follower +cut off /m);
  expect(await readHeadline()).toMatch(/only 2 of 5 nodes are available/);
  await succeed(home, 'heal');
  expect(await succeed(home, 'status')).not.toContain('cut off');
  expect(await readHeadline()).not.toMatch(/only 2 of 5 nodes are available/);
});

test('bench names the followers that are down, and the command that starts them, once', async () => {
  await up();
  await succeed(home, 'kill', 'n3', 'n4');
  const { marked } = await runHere(home, ['bench', '--quorums', '3-4', '--writes', '5', '--initial-warmup', '0']);
  expect(marked).toContain('so writes will miss quorums 3 and 4: start n3, n4 again with `kvctl restart n3,n4`\n');
  expect(marked).toContain('\nWrites failed with quorum_not_met: n3 and n4 were down.\n');
  expectEachCommandOnce(marked, []);
});

test('up and bench name a delay that exceeds the quorum timeout', async () => {
  const cause = 'a delay of 2000 ms exceeds the quorum timeout of 200 ms';
  const options = ['--followers', '1', '--delay', '2000', '--set', 'QUORUM_TIMEOUT_MS=200', '--port', `${await freePorts(2)}`];
  expect((await runHere(home, ['up', ...options])).stderr).toContain(`writes will fail: ${cause} (QUORUM_TIMEOUT_MS)`);
  const { stdout } = await runHere(home, ['bench', '--writes', '2', '--initial-warmup', '0']);
  expect(stdout).toContain(`Writes failed with quorum_not_met: ${cause}. To raise the timeout, stop the cluster with \`kvctl down\``);
});
