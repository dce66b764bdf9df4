/**
 * A cluster always has a way back, whatever two people do to it at the same time. After each round either a write succeeds, or it does after the
 * commands that `status` names.
 */

import { expect, test } from 'vitest';
import { Prng } from '../../../src/lib/prng.ts';
import { runHere } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { consecutiveSeeds } from '../../support/seeds.ts';
import { home, homePerTest } from '../home-per-test.ts';

const SEEDS = consecutiveSeeds(4);
/** How often the advice of `status` may have to be followed. */
const STEPS = 3;
const FOLLOWERS = 3;
const NODES = Array.from({ length: FOLLOWERS + 1 }, (_, index) => `n${index + 1}`);
/** Both terminals wait for this long at most. Then they go on, as a person does with Ctrl-C. */
const WAIT = ['--wait-timeout', '15s'];

homePerTest();

/** Returns the commands that one of the terminals runs in this round, one after the other. */
function drawCommands(prng: Prng): string[][] {
  const some = NODES.filter(() => prng.int(3) === 0);
  const nodes = some.length === 0 ? [NODES[prng.int(NODES.length)] as string] : some;
  const [one, list] = [nodes[0] as string, nodes.join(',')];
  const force = prng.int(4) === 0 ? ['--force'] : [];
  const choices: readonly string[][][] = [
    [['kill', list]],
    [['kill', list]],
    [['kill', list, '-s', 'TERM']],
    [['restart', ...WAIT]],
    [['restart', list, ...WAIT]],
    [['restart', list, '--purge', ...force, ...WAIT]],
    [['restart', list, '--purge', ...force, ...WAIT]],
    [['promote', one, ...force, ...WAIT]],
    [['quorum', `${prng.int(FOLLOWERS + 1)}`, ...force]],
    [['down'], ['up', ...WAIT]],
  ];
  return choices[prng.int(choices.length)] as string[][];
}

interface Advice {
  readonly finding: string;
  readonly advice: string;
}

/** Returns what `status` says of a cluster that takes no writes. */
async function readAdvice(): Promise<Advice> {
  const { exitCode, stdout, stderr } = await runHere(home, ['status', '-o', 'json']);
  // A cluster in memory is gone if it was stopped and its next start failed.
  if (exitCode !== 0) return { finding: 'there is no cluster', advice: stderr };
  const { trouble } = JSON.parse(stdout) as { trouble: Advice | null };
  return trouble ?? { finding: '', advice: (await runHere(home, ['status'])).stdout };
}

/** Returns the commands of the first way that the advice names. */
function commandsIn(advice: string): string[][] {
  const [way = ''] = advice.split(', or ');
  return [...way.matchAll(/`kvctl ([^`]+)`/g)].map(([, words = '']) => words.split(' '));
}

const write = () => runHere(home, ['put', 'key', 'value', '--timeout', '10s']);

test.each(['sqlite', 'memory'])(
  '%s: after any commands from two terminals, a write succeeds or status says what helps (failures 188, 190)',
  async (store) => {
    const port = await freePorts(FOLLOWERS + 1);
    const up = ['up', '--followers', `${FOLLOWERS}`, '--quorum', '1', '--delay', '0', '--store', store, '--port', `${port}`];
    expect(await runHere(home, up)).toMatchObject({ exitCode: 0 });
    for (const seed of SEEDS) {
      const prng = new Prng(seed).fork(store);
      const story: string[] = [`seed ${seed}`];
      const terminal = async (name: string, commands: readonly string[][]) => {
        for (const words of commands) {
          const { exitCode, stderr } = await home.kvctl(words);
          story.push(`${name}$ kvctl ${words.join(' ')}  (exit code ${exitCode})\n  ${stderr.split('\n').slice(0, 3).join('\n  ')}`);
        }
      };
      await Promise.all([terminal('A', drawCommands(prng)), terminal('B', drawCommands(prng))]);
      let { exitCode, stderr } = await write();
      // The nodes that come back may be the ones that say which of them can lead.
      for (let step = 1; exitCode !== 0 && step <= STEPS; step += 1) {
        const { finding, advice } = await readAdvice();
        story.push(`put: ${stderr}`, `status: ${finding} | ${advice}`);
        expect(commandsIn(advice), story.join('\n')).not.toEqual([]);
        for (const words of commandsIn(advice)) await terminal('as advised', [words]);
        ({ exitCode, stderr } = await write());
      }
      expect(exitCode, [...story, `put: ${stderr}`].join('\n')).toBe(0);
    }
  },
  60_000 + SEEDS.length * 30_000,
);
