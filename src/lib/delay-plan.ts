/**
 * Parses and writes the simulated delays of all followers as one line of text: `0-1000`, or
 * `0-1000,n2=5,n3=lognormal:20,0.5`, which is a delay for all nodes followed by exceptions. The environment variable
 * DELAY, the option `--delay` and the records of benchmarks use this text. distribution.ts parses a single delay.
 *
 * The text is parsed where it enters a process: in an option, the environment, a request or a file. Other code gets a `DelayPlan`.
 */
import { type Distribution, formatDistribution, parseDistribution } from './distribution.ts';
import { fail, ok, type Result } from './result.ts';

export interface DelayPlan {
  /** The delay of every node without an entry of its own; null if the text has none. */
  readonly all: Distribution | null;
  /** Delays of single nodes, by node id. */
  readonly perNode: ReadonlyMap<string, Distribution>;
}

/** Distributions contain commas too, so a comma separates entries only if a node's name and a `=` follow. For the space, see `listItems`. */
const BETWEEN_ENTRIES = /,(?=\s*[A-Za-z0-9][A-Za-z0-9_.-]*\s*=)|(?<=[\w)]) (?=n\d+=)/;
const ENTRY = /^(?:([A-Za-z0-9][A-Za-z0-9_.-]*)\s*=)?(.*)/s;
const EXAMPLE = '0-1000,n2=5,n3=50';

/** Fails for an empty text, a node that is named twice, and an invalid delay. It does not check whether the nodes exist. */
export function parseDelays(text: string): Result<DelayPlan> {
  // A shell takes a semicolon for the end of the command, and would silently drop the delays after it.
  if (text.includes(';')) {
    const commas = text
      .split(';')
      .map((entry) => entry.trim())
      .join(',');
    return fail(`expected commas between delays, like ${parseDelays(commas).ok ? commas : EXAMPLE}, got ${JSON.stringify(text)}`);
  }
  let all: Distribution | null = null;
  const perNode = new Map<string, Distribution>();
  for (const entry of text.split(BETWEEN_ENTRIES)) {
    const [, node, delay = ''] = ENTRY.exec(entry.trimStart()) ?? [];
    const parsed = parseDistribution(delay);
    if (!parsed.ok) return parsed;
    if (node === undefined) {
      all = parsed.value;
    } else {
      if (perNode.has(node)) return fail(`expected one delay per node, got two for ${node} in ${JSON.stringify(text)}`);
      perNode.set(node, parsed.value);
    }
  }
  return ok({ all, perNode });
}

/**
 * Adds a delay for all if the plan names all of these nodes but one. A list of all followers does not name the leader, which
 * needs a delay once it follows another node: the most frequent one.
 */
export function withLeaderDelay({ all, perNode }: DelayPlan, ids: readonly string[]): DelayPlan {
  const isLeaderLeftOut = ids.filter((id) => !perNode.has(id)).length === 1;
  const usual = mostFrequent([...perNode.values()].map(formatDistribution));
  const own = [...perNode.values()].find((delay) => formatDistribution(delay) === usual) ?? null;
  return { all: all ?? (isLeaderLeftOut ? own : null), perNode };
}

/** Returns the delay of each of these nodes that has one, the leader's included. */
export function delaysByNode(plan: DelayPlan, ids: readonly string[]): ReadonlyMap<string, Distribution> {
  const { all, perNode } = withLeaderDelay(plan, ids);
  const delays = new Map<string, Distribution>();
  for (const id of ids) {
    const delay = perNode.get(id) ?? all;
    if (delay !== null) delays.set(id, delay);
  }
  return delays;
}

/** Joins the formatted delays of nodes: the most frequent one for all, then the exceptions. */
export function formatDelaysByNode(delays: ReadonlyMap<string, string>): string {
  const usual = mostFrequent([...delays.values()]) ?? '0';
  return [usual, ...[...delays].flatMap(([id, delay]) => (delay === usual ? [] : [`${id}=${delay}`]))].join(',');
}

function mostFrequent(texts: readonly string[]): string | undefined {
  const counts = new Map<string, number>();
  for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1);
  return [...counts].sort(([, a], [, b]) => b - a)[0]?.[0];
}

/** Fails if the plan has no delay for one of these nodes. */
export function checkDelays(plan: DelayPlan, ids: readonly string[]): Result<DelayPlan> {
  const without = plan.all === null ? ids.filter((id) => !plan.perNode.has(id)) : [];
  if (without.length === 0) return ok(plan);
  return fail(
    `expected a delay for every follower, got none for ${without.join(', ')}: begin with one for all, like 0-1000,${formatDelays(plan)}`,
  );
}

/** Returns the delays of `count` nodes whose names are not known: first those that the plan names, then the others. */
export function listDelays({ all, perNode }: DelayPlan, count: number): readonly Distribution[] {
  const others = all === null ? [] : new Array<Distribution>(Math.max(0, count - perNode.size)).fill(all);
  return [...perNode.values(), ...others];
}

/** Returns the delays of these nodes in the same order, without those that have none. */
export function delaysOf({ all, perNode }: DelayPlan, ids: readonly string[]): readonly Distribution[] {
  return ids.map((id) => perNode.get(id) ?? all).filter((delay) => delay !== null);
}

/**
 * Reads the member `delay` of a result (summary.json). The delays of a user's program may be unknown. The plan is then empty, and
 * the rows have no model.
 */
export function recordedDelays(text: string): DelayPlan {
  const parsed = parseDelays(text);
  return parsed.ok ? parsed.value : { all: null, perNode: new Map() };
}

/** Returns a text that parses to the same plan: the delay for all nodes, then single nodes in the order of the map. */
export function formatDelays(plan: DelayPlan): string {
  const all = plan.all === null ? [] : [formatDistribution(plan.all)];
  const own = [...plan.perNode].map(([node, distribution]) => `${node}=${formatDistribution(distribution)}`);
  return [...all, ...own].join(',');
}

/** Returns one delay if all nodes have the same, otherwise a delay for each node, and `0` for an empty map. */
export function formatDelayMap(delays: ReadonlyMap<string, Distribution>): string {
  const [first = '0', ...others] = new Set([...delays.values()].map(formatDistribution));
  return others.length === 0 ? first : formatDelays({ all: null, perNode: delays });
}
