/** An operator who breaks a cluster at random, and then types only the commands that kvctl prints. */
import { expect } from 'vitest';
import type { NextStep } from '../../src/lib/next-step.ts';
import { commandsOf } from '../../src/lib/next-step-text.ts';
import type { Prng } from '../../src/lib/prng.ts';
import type { RanHere } from '../cli/here.ts';

export interface Typed {
  readonly isOk: boolean;
  readonly text: string;
}

export interface Terminal {
  readonly nodes: readonly string[];
  /** Runs a command of kvctl. */
  type(line: string): Promise<Typed>;
  /** Gives the nodes time to react, and returns true if a write then succeeds. */
  isWritable(): Promise<boolean>;
  hasLostWrites(): Promise<boolean>;
  /** True if `status` can name the last leader, the nodes that lost data, and a node of the newest epoch. One plan must then be enough. */
  isStateVisible?(): boolean;
}

/** How often the operator may have to ask for advice. */
const MAX_ROUNDS = 5;
const REMEDY = /`kvctl ((?:restart|resume|heal|promote|quorum|up|down)\b[^`]*)`/g;

export function pick<T>(prng: Prng, items: readonly T[]): T {
  return items[prng.int(items.length)] as T;
}

/** Returns commands that may be refused. At most one node is purged, so every acknowledged write keeps a copy. */
export function drawFaults(prng: Prng, nodes: readonly string[]): string[] {
  const faults = Array.from(
    { length: 1 + prng.int(nodes.length) },
    () => `${pick(prng, ['kill', 'kill', 'pause', 'partition'])} ${pick(prng, nodes)}`,
  );
  if (prng.int(3) === 0) faults.splice(prng.int(faults.length + 1), 0, `restart ${pick(prng, nodes)} --purge`);
  return [`quorum ${1 + prng.int(nodes.length - 1)}`, ...faults];
}

/** Returns the alternatives in the first sentence or numbered list that advises a change. */
function plansIn(text: string): string[] {
  const inSentences = text.replace(/\nor\n +1\. /g, ', or ').replace(/\n +[2-9]\. /g, ' and ');
  const line = inSentences.split('\n').find((each) => each.match(REMEDY)) ?? '';
  return line.split(', or ').filter((plan) => plan.match(REMEDY));
}

/**
 * Follows a random one of the alternatives, until a write succeeds. Returns the commands that were advised.
 * @param questions the commands whose advice is read first; later rounds read that of `status`
 * @param story what has happened so far, for the message of a failure
 */
export async function followAdvice(terminal: Terminal, prng: Prng, questions: readonly string[], story: string[]): Promise<string[]> {
  const type = async (line: string): Promise<Typed> => {
    const typed = await terminal.type(line);
    story.push(`$ kvctl ${line}\n${typed.text}`);
    return typed;
  };
  const followed: string[] = [];
  let mustBeWritable = false;
  const commandsIn = (plan: string): string[] => [...plan.matchAll(REMEDY)].map(([, line = '']) => line);
  for (let round = 0; round === 0 || !(await terminal.isWritable()); round++) {
    expect(round, `no write succeeds\n${story.join('\n')}`).toBeLessThan(MAX_ROUNDS);
    expect(mustBeWritable, `the advice of status is not enough\n${story.join('\n')}`).toBe(false);
    const question = questions[round] ?? 'status';
    const { text } = await type(question);
    const [, write] = /^ +kvctl (put .*)/m.exec(text) ?? [];
    if (write !== undefined) expect((await type(`${write} --timeout 60s`)).isOk, `the advised write fails\n${story.join('\n')}`).toBe(true);
    const plans = write === undefined ? plansIn(text) : [];
    if (plans.length === 0) continue;
    const plan = pick(prng, plans);
    expect(followed.map(commandsIn), `the advice goes in a circle\n${story.join('\n')}`).not.toContainEqual(commandsIn(plan));
    followed.push(plan);
    mustBeWritable = question === 'status' && terminal.isStateVisible?.() === true;
    for (const line of commandsIn(plan)) {
      // A refill always needs force. A dry run cannot show that, because the node already leads.
      if (/^promote \S+ --force$/.test(line) && plan.includes('may lose acknowledged writes') && !plan.includes('fill the others')) {
        const plain = await type(line.replace('--force', '--dry-run'));
        expect(plain.isOk, `force is advised, but not needed\n${story.join('\n')}`).toBe(false);
      }
      await type(line);
    }
  }
  if (!followed.some((plan) => /\b(lose|lost|discards?)\b/.test(plan)))
    expect(await terminal.hasLostWrites(), `a loss was not announced\n${story.join('\n')}`).toBe(false);
  return followed.flatMap(commandsIn);
}

/** Takes the steps of one plan. Each must succeed, except that a restart before a promotion reports the missing leader. */
export async function takeSteps(
  steps: readonly NextStep[],
  type: (line: string) => Promise<RanHere>,
  told = (): string => '',
): Promise<void> {
  const promotion = steps.findIndex(({ kind }) => kind === 'promote');
  for (const [index, step] of steps.entries()) {
    for (const line of commandsOf(step)) {
      const { exitCode, stderr } = await type(line);
      const lacksLeader =
        index < promotion && /started, but (is|are) not ready.*: (there is no leader|even after a failover)/s.test(stderr);
      expect(exitCode, told() || stderr).toBe(lacksLeader ? 4 : 0);
    }
  }
}
