/**
 * A whole run as a short text, for links and lessons: the cluster, what was done to it and when, and until when. Pure.
 *
 *   followers=5 quorum=3 delay=0-400 failover=0 rate=12 seed=1 until=12000
 *   5000 kill n1
 *
 * The lines of a text from outside become numbers and known commands, or a sentence that says what is wrong.
 */
import { formatDelays, parseDelays } from '../../lib/delay-plan.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import type { Ms } from '../../lib/units.ts';
import { namedNodes, type PageAction } from '../model/action.ts';
import { formatAction, parseAction } from '../model/action-text.ts';
import type { SessionAction } from './session.ts';
import type { Simulation } from './timed-cluster.ts';

export interface VirtualRun {
  readonly settings: Simulation;
  readonly actions: readonly SessionAction[];
  readonly untilMs: Ms;
}

const MAX_LENGTH = 20_000;
/** Computing a day takes minutes. */
const LONGEST_MS: Ms = 24 * 3_600_000;
/** Simulated nodes share one thread with the page that shows them. */
const MAX_WRITES = 1_000;

/** The smallest and the largest value of each number. */
const NUMBERS = {
  followers: [1, 31],
  quorum: [0, 31],
  failover: [0, 60_000],
  rate: [0, MAX_WRITES],
  seed: [0, Number.MAX_SAFE_INTEGER],
  until: [0, LONGEST_MS],
} as const;
type Name = keyof typeof NUMBERS;
const TIMES: readonly string[] = ['failover', 'until'];
const USUAL: Readonly<Record<Name, number>> = { followers: 5, quorum: 3, failover: 0, rate: 12, seed: 1, until: 0 };

export function formatRun({ settings, actions, untilMs }: VirtualRun): string {
  const { followers, quorum, delays, failoverMs, rate, seed } = settings;
  const cluster = `followers=${followers} quorum=${quorum} delay=${formatDelays(delays)} failover=${failoverMs}`;
  const first = `${cluster} rate=${rate} seed=${seed} until=${untilMs}`;
  return [first, ...actions.map(({ atMs, action }) => `${atMs} ${formatAction(action)}`)].join('\n');
}

export function parseRun(text: string): Result<VirtualRun> {
  if (text.length > MAX_LENGTH) return fail(`expected a run of at most ${MAX_LENGTH.toLocaleString('en')} characters, got ${text.length}`);
  const [first = '', ...lines] = text.trim().split('\n');
  const numbers: Record<Name, number> = { ...USUAL };
  let delay = '0-400';
  for (const word of first.split(' ').filter((each) => each !== '')) {
    const [name = '', value = ''] = word.split(/=(.*)/s);
    if (name === 'delay') delay = value;
    else if (Object.hasOwn(NUMBERS, name)) {
      const [least, most] = NUMBERS[name as Name];
      const number = Number(value);
      if (value === '' || !(number >= least && number <= most) || (name !== 'until' && !Number.isInteger(number)))
        return fail(
          `expected ${name}${TIMES.includes(name) ? ' in ms,' : ''} from ${least} to ${most}, got ${JSON.stringify(value.slice(0, 20))}`,
        );
      numbers[name as Name] = number;
    } else return fail(`expected ${Object.keys(NUMBERS).join(', ')} or delay, got ${JSON.stringify(name.slice(0, 20))}`);
  }
  const delays = parseDelays(delay);
  if (!delays.ok) return delays;
  const { followers, failover, rate, seed, until } = numbers;
  for (const node of delays.value.perNode.keys()) {
    const mistake = mistakeOf(node, followers);
    if (mistake !== null) return fail(mistake);
  }
  // Without a number of its own the quorum fits a small cluster, too.
  const quorum = /\bquorum=/.test(first) ? numbers.quorum : Math.min(numbers.quorum, followers);
  if (quorum > followers) return fail(`expected a quorum from 0 to ${followers}, got ${quorum}`);
  const actions: SessionAction[] = [];
  for (const line of lines) {
    const [, time = '', command = ''] = /^(\S+) (.+)$/.exec(line.trim()) ?? [];
    const atMs = Number(time);
    if (time === '' || !(atMs >= (actions.at(-1)?.atMs ?? 0) && atMs <= LONGEST_MS))
      return fail(`expected a time in ms, in order, and a command, like "5000 kill n1", got ${JSON.stringify(line.slice(0, 50))}`);
    const action = parseAction(command);
    if (!action.ok) return action;
    const mistake = mistakeIn(action.value, followers);
    if (mistake !== null) return fail(mistake);
    actions.push({ atMs, action: action.value });
  }
  return ok({ settings: { followers, quorum, delays: delays.value, failoverMs: failover, rate, seed }, actions, untilMs: until });
}

/** Says why a cluster with this many followers cannot do this; null if it can. */
export function mistakeIn(action: PageAction, followers: number): string | null {
  if (action.kind === 'quorum' && action.quorum > followers) return `expected a quorum from 0 to ${followers}, got ${action.quorum}`;
  if (action.kind === 'rate' && action.rate > MAX_WRITES) return `expected at most ${MAX_WRITES} writes per second, got ${action.rate}`;
  const nodes = namedNodes(action).filter((node) => node !== 'leader');
  return nodes.flatMap((node) => mistakeOf(node, followers) ?? [])[0] ?? null;
}

function mistakeOf(node: string, followers: number): string | null {
  const number = /^n([1-9]\d?)$/.exec(node)?.[1];
  return Number(number) <= followers + 1 ? null : `expected a node from n1 to n${followers + 1}, got ${JSON.stringify(node.slice(0, 20))}`;
}
