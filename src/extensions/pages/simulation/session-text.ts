/**
 * Converts a session of the playground to and from a short text, for links and lessons. The first line has the settings, and each further
 * line an action with its time in ms:
 *
 *   followers=5 quorum=3 delay=0-400 failover=0 rate=12 seed=1 until=12000
 *   5000 kill n1
 *
 * The text may come from any link, so the parser checks every number and command, and returns a message for the first mistake.
 */

import type { PageAction } from '../../../cluster/model/action.ts';
import { formatDelays, parseDelays } from '../../../lib/delay-plan.ts';
import { fail, ok, type Result } from '../../../lib/result.ts';
import type { Ms } from '../../../lib/units.ts';
import { formatAction, parseAction } from '../model/action-text.ts';
import { namedNodes } from '../model/named-nodes.ts';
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
/** In writes per second. The rate is limited because the simulated nodes share one thread with the page that shows them. */
const MAX_RATE = 1_000;

/** The smallest and the largest value of each number. */
const NUMBERS = {
  followers: [1, 31],
  quorum: [0, 31],
  failover: [0, 60_000],
  rate: [0, MAX_RATE],
  seed: [0, Number.MAX_SAFE_INTEGER],
  until: [0, LONGEST_MS],
} as const;
type NumberName = keyof typeof NUMBERS;
const TIMES: readonly string[] = ['failover', 'until'];
const DEFAULTS: Readonly<Record<NumberName, number>> = { followers: 5, quorum: 3, failover: 0, rate: 12, seed: 1, until: 0 };

export function formatRun({ settings, actions, untilMs }: VirtualRun): string {
  const { followers, quorum, delays, failoverMs, rate, seed } = settings;
  const cluster = `followers=${followers} quorum=${quorum} delay=${formatDelays(delays)} failover=${failoverMs}`;
  const first = `${cluster} rate=${rate} seed=${seed} until=${untilMs}`;
  return [first, ...actions.map(({ atMs, action }) => `${atMs} ${formatAction(action)}`)].join('\n');
}

export function parseRun(text: string): Result<VirtualRun> {
  if (text.length > MAX_LENGTH) return fail(`expected a run of at most ${MAX_LENGTH.toLocaleString('en')} characters, got ${text.length}`);
  const [first = '', ...lines] = text.trim().split('\n');
  const header = parseHeader(first);
  if (!header.ok) return header;
  const actions = parseActions(lines, header.value.settings.followers);
  if (!actions.ok) return actions;
  return ok({ settings: header.value.settings, actions: actions.value, untilMs: header.value.untilMs });
}

function parseHeader(line: string): Result<Omit<VirtualRun, 'actions'>> {
  const numbers: Record<NumberName, number> = { ...DEFAULTS };
  let delay = '0-400';
  for (const word of line.split(' ')) {
    if (word === '') continue;
    const [name = '', value = ''] = word.split(/=(.*)/s);
    if (name === 'delay') {
      delay = value;
      continue;
    }
    if (!isNumberName(name)) return fail(`expected ${Object.keys(NUMBERS).join(', ')} or delay, got ${JSON.stringify(name.slice(0, 20))}`);
    const number = parseNumber(name, value);
    if (!number.ok) return number;
    numbers[name] = number.value;
  }
  const delays = parseDelays(delay);
  if (!delays.ok) return delays;
  const { followers, failover, rate, seed, until } = numbers;
  for (const node of delays.value.perNode.keys()) {
    const mistake = mistakeInNodeId(node, followers);
    if (mistake !== null) return fail(mistake);
  }
  // The default quorum is lowered to fit a small cluster.
  const quorum = /\bquorum=/.test(line) ? numbers.quorum : Math.min(numbers.quorum, followers);
  if (quorum > followers) return fail(`expected a quorum from 0 to ${followers}, got ${quorum}`);
  return ok({ settings: { followers, quorum, delays: delays.value, failoverMs: failover, rate, seed }, untilMs: until });
}

function isNumberName(name: string): name is NumberName {
  return Object.hasOwn(NUMBERS, name);
}

function parseNumber(name: NumberName, text: string): Result<number> {
  const [least, most] = NUMBERS[name];
  const number = Number(text);
  const isInRange = text !== '' && number >= least && number <= most;
  const mayHaveFraction = name === 'until';
  if (isInRange && (mayHaveFraction || Number.isInteger(number))) return ok(number);
  const unit = TIMES.includes(name) ? ' in ms,' : '';
  return fail(`expected ${name}${unit} from ${least} to ${most}, got ${JSON.stringify(text.slice(0, 20))}`);
}

function parseActions(lines: readonly string[], followers: number): Result<SessionAction[]> {
  const actions: SessionAction[] = [];
  for (const line of lines) {
    const [, time = '', command = ''] = /^(\S+) (.+)$/.exec(line.trim()) ?? [];
    const atMs = Number(time);
    const previousMs = actions.at(-1)?.atMs ?? 0;
    const isInOrder = time !== '' && atMs >= previousMs && atMs <= LONGEST_MS;
    if (!isInOrder)
      return fail(`expected a time in ms, in order, and a command, like "5000 kill n1", got ${JSON.stringify(line.slice(0, 50))}`);
    const action = parseAction(command);
    if (!action.ok) return action;
    const mistake = mistakeIn(action.value, followers);
    if (mistake !== null) return fail(mistake);
    actions.push({ atMs, action: action.value });
  }
  return ok(actions);
}

/** Says why a cluster with this many followers cannot do this; null if it can. */
export function mistakeIn(action: PageAction, followers: number): string | null {
  if (action.kind === 'quorum' && action.quorum > followers) return `expected a quorum from 0 to ${followers}, got ${action.quorum}`;
  if (action.kind === 'rate' && action.rate > MAX_RATE) return `expected at most ${MAX_RATE} writes per second, got ${action.rate}`;
  const nodes = namedNodes(action).filter((node) => node !== 'leader');
  const mistakes = nodes.map((node) => mistakeInNodeId(node, followers));
  return mistakes.find((mistake) => mistake !== null) ?? null;
}

function mistakeInNodeId(node: string, followers: number): string | null {
  const digits = /^n([1-9]\d?)$/.exec(node)?.[1];
  const isKnown = digits !== undefined && Number(digits) <= followers + 1;
  return isKnown ? null : `expected a node from n1 to n${followers + 1}, got ${JSON.stringify(node.slice(0, 20))}`;
}
