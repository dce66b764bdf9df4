/** Follows the advice of `put`, `status`, `up` and `promote` on processes of each engine. */

import { expect, test, vi } from 'vitest';
import { until } from '../../../../../src/io/wait.ts';
import { Prng } from '../../../../../src/lib/prng.ts';
import { ENGINES } from '../../../../../src/store/api/store.ts';
import { runHere, succeed } from '../../../../cli/here.ts';
import type { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { drawFaults, followAdvice, pick, type Terminal } from '../../../../support/follow-advice.ts';
import { requireEngine } from '../../../../support/require.ts';
import { consecutiveSeeds } from '../../../../support/seeds.ts';
import { expectViewsOfDumps } from './views-of-dumps.ts';

/** Seed 0 stands for a fixed case. */
const SEEDS = [0, ...consecutiveSeeds(2)];
const NODES = ['n1', 'n2', 'n3'];
/** How long a leader may take to reach a node that has returned. */
const RECONNECT_MS = 20_000;

function terminalOf(home: Home, key: string): Terminal {
  const type: Terminal['type'] = async (line) => {
    const { exitCode, stdout, stderr } = await runHere(home, line.split(' '));
    return { isOk: exitCode === 0, text: stdout + stderr };
  };
  const hasNoTrouble = async (): Promise<boolean> => JSON.parse(await succeed(home, 'status', '-o', 'json')).trouble === null;
  return {
    nodes: NODES,
    type,
    isWritable: async () =>
      (await until(hasNoTrouble, { withinMs: RECONNECT_MS, everyMs: 500 })) === true && (await type('put probe 1 --timeout 60s')).isOk,
    hasLostWrites: async () => (await type(`get ${key}`)).text !== 'kept\n',
  };
}

test.for(['kvctl', ...ENGINES] as const)(
  '%s: the advice leads to a successful write',
  { timeout: 200_000 * SEEDS.length },
  async (engine, context) => {
    if (engine !== 'kvctl') requireEngine(context, engine);
    const home = homeOfTest();
    const options = `--engine ${engine} --followers 2 --quorum 1 --delay 0 --port ${await freePorts(20)} --wait-timeout 100s`;
    await succeed(home, 'up', ...options.split(' '));
    // The round before the first seed has a dead leader. Each round begins with the faults that the advice has left.
    for (const seed of SEEDS) {
      const prng = new Prng(seed).fork(engine);
      const terminal = terminalOf(home, `key-${seed}`);
      const faults = seed === 0 ? ['kill leader'] : drawFaults(prng, NODES);
      const question = seed === 0 ? 'up' : pick(prng, ['put probe 1', 'status', 'up', `promote ${pick(prng, NODES)} --wait-timeout 10s`]);
      expect(await terminal.type(`put key-${seed} kept --timeout 60s`)).toMatchObject({ isOk: true });
      const story = [`seed ${seed}`];
      for (const fault of faults) story.push(`$ kvctl ${fault}\n${(await terminal.type(fault)).text}`);
      if (engine === 'kvctl') {
        // This write may miss nodes, or its quorum.
        await terminal.type(`put during-faults ${seed} --timeout 1s`);
        await vi.waitFor(() => expectViewsOfDumps(home, 'during-faults'), { timeout: 60_000 });
      }
      await followAdvice(terminal, prng, [question], story);
    }
  },
);

test('redis: force is advised after the restart of a replica, but not after it resumes', async (context) => {
  requireEngine(context, 'redis');
  const home = homeOfTest();
  const kvctl = (line: string): Promise<string> => succeed(home, ...line.split(' '));
  await kvctl(`up --engine redis --followers 2 --quorum 1 --delay 0 --port ${await freePorts(20)}`);
  await expect.poll(async () => JSON.parse(await kvctl('promote n2 --dry-run --json')).log.compared).toEqual(NODES);
  await kvctl('pause n3');
  await kvctl('kill n1');
  await expect.poll(() => kvctl('status')).toMatch(/`kvctl resume n3`\n.*`kvctl promote n2`/);
  await kvctl('resume n3');
  await kvctl('promote n2 --dry-run');
  await kvctl('kill n3');
  // Only JSON has this plan, because the first plan has a restart, too.
  const readSecondPlan = async () => JSON.parse(await kvctl('status --json')).trouble.next[1];
  await expect.poll(readSecondPlan).toMatchObject([{ nodes: ['n3'] }, { nodes: ['n2'], force: true }]);
});
