/** After a command that changes the quorum, a node or a link, a note says if writes fail, and its advice makes them succeed. */

import { expect, test } from 'vitest';
import { Prng } from '../../../src/lib/prng.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { consecutiveSeeds } from '../../support/seeds.ts';
import { home, homePerTest } from '../home-per-test.ts';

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

test.each(consecutiveSeeds(3))(
  'seed %i: the note appears exactly if a write fails, and its advice makes the write succeed',
  async (seed) => {
    await up();
    const prng = new Prng(seed);
    const story: string[] = [];
    const type = async (words: readonly string[]) => {
      const ran = await runHere(home, words);
      story.push(`$ kvctl ${words.join(' ')}  (exit code ${ran.exitCode})\n${ran.marked}`);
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
