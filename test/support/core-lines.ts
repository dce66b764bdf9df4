/**
 * Collects what one command brings about in a core cluster, and merges lines that differ only in the nodes, or not at all:
 * `1->2,3 no news (…)` is a message to n2 and one to n3. Merged lines stand where the first of them happened.
 */
export class CoreLines {
  readonly #lines: Line[] = [];

  /** Adds a line that stays as it is. */
  append(text: string): void {
    this.#lines.push({ actors: new Set(), where: [''], text });
  }

  /** @param line begins with a node, like `n2 stores a=1@1.1`, with the way of a message, like `1->2 #7 no news`, or with a write */
  add(actor: string, line: string): void {
    const short = line.replace(' (store 0 ms, quorum 0 ms, floor 0 ms)', '').replace(/^(write \d+): ok (at \S+)/, '$1 $2: ok');
    const [, where = '', text = short] = /^(n\d(?= )|\d->\d(?= )|write \d+(?: at [\d.]+)?)(?: #\d+)?(.*)$/.exec(short) ?? [];
    const same = where === '' ? undefined : this.#sameBefore(actor, where, text);
    if (same === undefined) this.#lines.push({ actors: new Set([actor]), where: [where], text });
    else {
      same.actors.add(actor);
      same.where.push(where);
    }
  }

  /**
   * Keeps the order of what each node does, and puts nothing before the message that caused it, unless the node repeats itself. Failed calls
   * and heartbeats change nothing, so all of them are in the first of their lines.
   */
  #sameBefore(actor: string, where: string, text: string): Line | undefined {
    let wasAddressed = false;
    for (const line of this.#lines.toReversed()) {
      if (line.text === text) return wasAddressed && !line.where.includes(where) ? undefined : line;
      if (isFailedCall(text) || isFailedCall(line.text) || (isHeartbeat(text) && isHeartbeat(line.text))) continue;
      if (line.actors.has(actor)) return undefined;
      wasAddressed ||= line.where.some((way) => way.endsWith(`->${actor.slice(1)}`));
    }
    return undefined;
  }

  /** @param isBrief if true, only what clients and operators are told, and what nodes note and roll back, without the steps that lead to it */
  toStrings(isBrief: boolean): string[] {
    const lines: string[] = [];
    for (const { where, text } of this.#lines) {
      const places = [...new Set(where)];
      if (!text.startsWith(':')) places.sort();
      const times = where.length > places.length ? ` ×${where.length}` : '';
      const line = places[0]?.includes('->') ? `${formatWays(places)}${text}${times}` : `${formatDeed(places, text)}${times}`;
      if (isBrief && /^(\d|n[n\d, ]+ (stores?|promises?|notes: installing))/.test(line)) continue;
      const [before = ''] = lines.slice(-1);
      const both = withReply(before, line) ?? withRequest(before, line) ?? withNote(before, line);
      if (both === null) lines.push(line);
      else lines.splice(-1, 1, both);
    }
    return lines;
  }
}

/** Returns `n2 stores a=1@1.1` or `n2, n3 store a=1@1.1`. */
function formatDeed(nodes: readonly string[], text: string): string {
  return `${nodes.join(', ')}${nodes.length > 1 ? text.replace(/^( \w+)s\b/, '$1') : text}`;
}

/** Returns the line of what nodes stored, with the reply that only confirms it, or null if the other line is something else. */
function withReply(stored: string, reply: string): string | null {
  const [, who, to, what = ''] = /^([\d,]+)->(\d) (.*)$/.exec(reply) ?? [];
  const [, nodes = '', storedPosition] = /^(n[n\d, ]+) (?:stores?|promises?|rolls? back) .*?((?:watermark|epoch) .*)$/.exec(stored) ?? [];
  if (who === undefined || nodes.replaceAll(/[n ]/g, '') !== who) return null;
  const [, at, rest = ''] = /^(?:stored; |I stand at ([\d.]+), promised )(.*)$/.exec(what) ?? [];
  // The response to a write does not repeat the quorums that were stored with it.
  const position = at === undefined ? storedPosition?.replace(/, (?:quorum \d+, )?k_min \w+/, '') : storedPosition;
  if (position === undefined || !rest.startsWith(position) || reply.includes('×')) return null;
  const news = [at === undefined ? '' : `at ${at}`, rest.slice(position.length)].join('').replace(/^, /, '');
  return `${stored}, reply to n${to}${news === '' ? '' : `: ${news}`}`;
}

/** Returns the line of what a leader stored, or of the epoch that a candidate promised itself, with the message that tells the others the same. */
function withRequest(stored: string, request: string): string | null {
  const [, node, what = ''] = /^n(\d) (?:stores|promises) (.*?)(?: to n\1)?$/.exec(stored) ?? [];
  const [, who, to, text = ''] = /^(\d)->([\d,]+) (?:promise me )?(.*)$/.exec(request) ?? [];
  if (node === undefined || node !== who || !text.startsWith(what)) return null;
  const rest = text.slice(what.length);
  return rest === '' || /^(,| \()/.test(rest) ? `${stored}, and asks ${to} for the same${rest}` : null;
}

/** Returns the line of what a node noted, with what it noted next. */
function withNote(before: string, next: string): string | null {
  const [start = ''] = /^n\d (?:notes|warns): /.exec(next) ?? [];
  return start !== '' && before.startsWith(start) ? `${before}; ${next.slice(start.length)}` : null;
}

interface Line {
  readonly actors: Set<string>;
  /** The node, way or write of each line that was merged. */
  readonly where: string[];
  readonly text: string;
}

const isFailedCall = (text: string) => text === ' no node answers the call';
const isHeartbeat = (text: string) => /^ (no news |stored; |where do you stand|I stand at )/.test(text);

/** Returns `1->2,3` for `1->2` and `1->3`, and `2,3->1` for `2->1` and `3->1`. */
function formatWays(ways: readonly string[]): string {
  const merge = (pairs: readonly (readonly [string, string])[]) =>
    [...Map.groupBy(pairs, ([, shared]) => shared)].map(([shared, each]) => [each.map(([other]) => other).join(','), shared] as const);
  const byReceiver = merge(ways.map((way) => way.split('->') as [string, string]));
  return merge(byReceiver.map(([from, to]) => [to, from] as const))
    .map(([to, from]) => `${from}->${to}`)
    .join(' ');
}

/**
 * Merges what formatNode returns for each node: two lines describe a leader and followers that are in the same state. Links to followers that
 * are up to date are left out.
 */
export function mergeStatus(nodes: readonly (readonly string[])[]): string[] {
  const merged = Map.groupBy(nodes, (lines) => describe(lines).join('\n'));
  return [...merged].flatMap(([text, each]) => `${each.map(([first = '']) => first.split(' ', 1)[0]).join(', ')} ${text}`.split('\n'));
}

function describe([first = '', ...rest]: readonly string[]): string[] {
  const details = rest.map((line) => line.trim());
  const [head] = /(?<=head )[\d.]+/.exec(first) ?? [];
  const links = details
    .filter((line) => /^n\d: /.test(line) && !line.endsWith(`: stream, up, watermark ${head}, 0 in flight, 0 queued`))
    .map((line) => line.replace(', 0 in flight, 0 queued', '').split(/: (.*)/, 2));
  const merged = [...Map.groupBy(links, ([, state]) => state)].map(([state, each]) => `${each.map(([node]) => node).join(', ')}: ${state}`);
  const others = details.filter((line) => /^(quorum|holds) /.test(line)).map((line) => line.replace(', 0 waiting', ''));
  const waits = details.filter((line) => line.startsWith('waits: '));
  const state = [first.replace(/^n\d (is )?/, ''), ...others].join(', ').replace(/(wakes at \d+)\.\d+/, '$1');
  return [state, ...[...waits, ...merged].map((line) => `  ${line}`)];
}
