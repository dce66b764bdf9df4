/**
 * Holds the sentences of a report against the raw data of its run. It computes everything itself and imports nothing of kvctl, so that a
 * mistake there cannot hide here.
 *
 * A sentence with "each", "every", "all", "any", "none" or "because" must match one of the claims below. So a new sentence of that kind
 * fails the audit until it has a check.
 */

/** What happened to one write. */
export interface SeenWrite {
  readonly key: string;
  readonly startMs: number;
  readonly tookMs: number;
  readonly isOk: boolean;
  /** The time until each follower acknowledged it, by the follower's id; null if it did not. */
  readonly acks: Readonly<Record<string, number | null>>;
}

export interface SeenLoad {
  readonly quorum: number;
  readonly writes: readonly SeenWrite[];
  /** The number of followers that were in sync in the end. */
  readonly inSync: number;
}

export interface Experiment {
  readonly followers: number;
  /** True if a new leader needs a majority of the nodes. */
  readonly needsMajority: boolean;
  readonly loads: readonly SeenLoad[];
}

type Check = (words: readonly string[], experiment: Experiment) => boolean;

/** `ANY` in capitals is a keyword of PostgreSQL. */
const GENERAL = /\b(?:[Ee]ach|[Ee]very|[Aa]ll|[Aa]ny|[Nn]one|[Bb]ecause)\b/;
const TIME = String.raw`[\d.]+ m?s`;
const RANGE = String.raw`(?:[\d.]+(?: m?s)? to )?${TIME}`;

const CLAIMS: Readonly<Record<string, readonly [pattern: string, check: Check]>> = {
  recommendation: [
    String.raw`(?:Recommended: quorum (\d+), (?:the (fastest|lowest) that survives|as fast as quorum (\d+); both survive)|(?:Also measure|With all followers up,) quorum (\d+),? (?:is )?the lowest that survives) any (one|\d+) failed nodes?, if a follower is promoted when the leader fails\.`,
    ([k, word, alike, unmeasured, failures], experiment) => {
      const claimed = failures === 'one' ? 1 : Number(failures);
      const lowest = Number(alike ?? k ?? unmeasured);
      const all = range(1, experiment.followers);
      const rivals = measured(experiment).filter(({ quorum }) => tolerated(experiment, quorum) === claimed);
      const own = loadAt(experiment, Number(k));
      return (
        all.every((quorum) => tolerated(experiment, quorum) <= claimed) &&
        all.find((quorum) => tolerated(experiment, quorum) === claimed) === lowest &&
        (k === undefined || (tolerated(experiment, Number(k)) === claimed && !isClearlyFaster(loadAt(experiment, lowest), own))) &&
        (word !== 'fastest' || rivals.every((load) => meanOf(load) >= meanOf(own)))
      );
    },
  ],
  noRecommendation: [
    String.raw`Recommended: quorum 1, which keeps every write on both nodes; writes stop while either node is down\.`,
    (_, experiment) => range(0, experiment.followers).every((quorum) => tolerated(experiment, quorum) === 0),
  ],
  conclusion: [
    String.raw`The mean latency (?:rises|falls) from (${TIME})(?: \(\?\))? at quorum (\d+) to (${TIME})(?: \(\?\))? at quorum (\d+)\.?`,
    ([from, low, to, high], experiment) =>
      isTime(from, meanOf(loadAt(experiment, Number(low)))) && isTime(to, meanOf(loadAt(experiment, Number(high)))),
  ],
  replicasDown: [
    String.raw`A write then waits until (?:(\d+) of )?n2.*\n(?:Writes go on while (\d+) of them|If (?:1 of them|that replica) is down).*`,
    ([k, down], { followers }) => Number(down ?? 0) === followers - Number(k ?? followers),
  ],
  slowFollower: [
    String.raw`At quorum (\d+), (a write usually|every write) waits for (n\d+)\.`,
    ([k, subject, id], experiment) => {
      const { writes } = loadAt(experiment, Number(k));
      if ((subject === 'every write') !== (Number(k) === experiment.followers)) return false;
      return writes.filter((write) => kthFollower(write, Number(k)) === id).length > 0.8 * writes.length;
    },
  ],
  noSuccess: [String.raw`No write succeeded at any quorum\.?`, (_, experiment) => measured(experiment).length === 0],
  failedInEach: [
    String.raw`Failed writes: (.*)\.`,
    ([text = ''], { loads }) =>
      [...text.matchAll(/(?:none|(\d+) of (\d+))(?: at quorums? ((?:\d+(?! of)\b(?:, | and | to )?)+))?/g)].every(
        ([, failed = '0', all, named]) => {
          const quorums = [...(named ?? '').matchAll(/(\d+)(?: to (\d+))?/g)].flatMap(([, from, to = from]) =>
            range(Number(from), Number(to)),
          );
          const own = loads.filter(({ quorum }) => named === undefined || quorums.includes(quorum));
          const isTrue = (load: SeenLoad): boolean =>
            load.writes.length - successes(load).length === Number(failed) && load.writes.length === Number(all ?? load.writes.length);
          return own.length === Math.max(1, quorums.length) && own.every(isTrue);
        },
      ),
  ],
  replication: [
    String.raw`Replication to a follower took (${RANGE}) on average at every quorum\.`,
    ([times], { loads }) =>
      isRange(
        times,
        loads.map(({ writes }) => average(writes.flatMap(({ acks }) => Object.values(acks).map((ms) => ms ?? Number.NaN)))),
      ),
  ],
  caughtUp: [
    String.raw`In the end (the follower|both|all \d+) matched(?: the leader|(: followers get every write, and ignore older versions))\.`,
    ([who = '', cause], { followers, loads }) =>
      (({ 'the follower': 1, both: 2 })[who] ?? Number(/\d+/.exec(who))) === followers &&
      loads.every(({ inSync }) => inSync === followers) &&
      (cause === undefined || lateMessages(loads) > 0),
  ],
  reachableCaughtUp: [
    String.raw`In the end the reachable followers matched: followers get every write, and ignore older versions\.`,
    (_, { followers, loads }) => loads.some(({ inSync }) => inSync < followers) && lateMessages(loads) > 0,
  ],
  race: [
    String.raw`Each message has its own delay, so ([\d,]+) of [\d,]+ messages reached a follower after a newer one for their key\.`,
    ([late = ''], { loads }) => Number(late.replaceAll(',', '')) === lateMessages(loads),
  ],
  lag: [
    String.raw`Quorum (\d+) left (\d+) in sync, because the fastest followers differ between writes\.`,
    ([k, inSync], experiment) => {
      const fastest = loadAt(experiment, Number(k)).writes.flatMap(({ acks }) => sortedAcks(acks).slice(0, Number(k)));
      return Number(inSync) < Number(k) && new Set(fastest.map(([id]) => id)).size > Number(k);
    },
  ],
  distanceFromModel: [
    String.raw`At quorum (\d+), the mean is (${TIME}), and the model expects (${TIME})\.\nThe delays that this run drew cost (${TIME}): by chance, they were ${TIME} (longer|shorter) .*`,
    ([k, mean, model, drawn, direction], experiment) => {
      const measuredMs = meanOf(loadAt(experiment, Number(k)));
      return isTime(mean, measuredMs) && msOf(drawn) <= msOf(mean) && msOf(drawn) > msOf(model) === (direction === 'longer');
    },
  ],
  restCaughtUp: [
    String.raw`At quorum (\d+), (?:only (\d+) of \d+|no follower) had caught up (?:at|shortly after) the last acknowledgement, and (?:the rest|all) did so in .*`,
    ([k, early], experiment) => Number(early ?? 0) < experiment.followers && loadAt(experiment, Number(k)).inSync === experiment.followers,
  ],
  unreachableFollowers: [
    String.raw`Writes failed with quorum_not_met: (\d+) of \d+ followers? (?:was|were) unreachable\.`,
    ([down], { followers, loads }) =>
      loads.every(
        ({ writes, quorum, inSync }) => writes.every(({ isOk }) => isOk) || (inSync === followers - Number(down) && inSync < quorum),
      ),
  ],
  sentAtOnce: [
    String.raw`The leader sends a write to all followers at once, and acknowledges it when k of them have stored it\.`,
    (_, experiment) =>
      measured(experiment).every((load) =>
        successes(load).every(({ tookMs, acks }) => Object.values(acks).filter((ms) => ms !== null && ms <= tookMs).length >= load.quorum),
      ),
  ],
  allWrites: [
    String.raw`All (\d+) writes (succeeded|failed)`,
    ([all, outcome], { loads }) => {
      const writes = loads.flatMap((load) => load.writes);
      return writes.length === Number(all) && writes.every(({ isOk }) => isOk === (outcome === 'succeeded'));
    },
  ],
};

export const CLAIM_NAMES = Object.keys(CLAIMS);

export interface Audit {
  /** The sentences that contradict the data, or that have no check although they claim something general. */
  readonly wrong: readonly string[];
  /** The names of the claims that were found true. */
  readonly confirmed: readonly string[];
}

export function audit(paragraphs: readonly string[], experiment: Experiment): Audit {
  const sentences = paragraphs.flatMap((paragraph) => paragraph.split(/(?<=\.) (?=[A-Z\d])/));
  const wrong: string[] = [];
  const confirmed: string[] = [];
  for (const [index, sentence] of sentences.entries()) {
    const checks = Object.entries(CLAIMS).flatMap(([name, [pattern, check]]) => {
      // A pattern of two lines also needs the sentence before.
      const text = pattern.includes(String.raw`\n`) ? `${sentences[index - 1]}\n${sentence}` : sentence;
      const found = new RegExp(`^(?:${pattern})$`).exec(text);
      return found === null ? [] : [{ name, isTrue: check(found.slice(1), experiment) }];
    });
    if (checks.length === 0 && GENERAL.test(sentence)) wrong.push(`no check: ${sentence}`);
    for (const { name, isTrue } of checks) {
      if (isTrue) confirmed.push(name);
      else wrong.push(`false: ${sentence}`);
    }
  }
  return { wrong, confirmed };
}

/** Returns the largest number of nodes that can fail, whichever they are, by trying both cases: with the leader, and without it. */
function tolerated({ followers, needsMajority }: Experiment, quorum: number): number {
  const isHarmless = (failures: number): boolean => {
    const canWrite = followers - failures >= quorum;
    const hasCopy = quorum + 1 > failures;
    const canElect = !needsMajority || isMajority(followers + 1 - failures, followers);
    return canWrite && hasCopy && canElect;
  };
  return range(0, followers).findLast(isHarmless) ?? 0;
}

/** Counts the messages of loads without a failure that a follower acknowledged after a later write of the same key. */
function lateMessages(loads: readonly SeenLoad[]): number {
  const isLate = (writes: readonly SeenWrite[], index: number, id: string): boolean => {
    const at = ({ startMs, acks }: SeenWrite): number => startMs + (acks[id] ?? Number.NaN);
    const own = writes[index] as SeenWrite;
    return writes.slice(index + 1).some((later) => later.key === own.key && at(later) < at(own) - 1e-5);
  };
  return loads
    .filter(({ writes }) => writes.every(({ isOk }) => isOk))
    .flatMap(({ writes }) => writes.flatMap(({ acks }, index) => Object.keys(acks).filter((id) => isLate(writes, index, id)))).length;
}

function isMajority(nodes: number, followers: number): boolean {
  return 2 * nodes > followers + 1;
}

function loadAt({ loads }: Experiment, quorum: number): SeenLoad {
  return loads.find((load) => load.quorum === quorum) ?? { quorum, writes: [], inSync: 0 };
}

function measured({ loads }: Experiment): SeenLoad[] {
  return loads.filter((load) => successes(load).length > 0);
}

function successes({ writes }: SeenLoad): SeenWrite[] {
  return writes.filter(({ isOk }) => isOk);
}

function meanOf(load: SeenLoad): number {
  return average(successes(load).map(({ tookMs }) => tookMs));
}

function sortedAcks(acks: SeenWrite['acks']): (readonly [id: string, ms: number])[] {
  return Object.entries(acks)
    .flatMap(([id, ms]) => (ms === null ? [] : [[id, ms] as const]))
    .sort(([, a], [, b]) => a - b);
}

function kthFollower({ acks }: SeenWrite, k: number): string | undefined {
  return sortedAcks(acks)[k - 1]?.[0];
}

/** True if the writes of `b` took longer beyond doubt, and by more than a twentieth. Write i of both had the same delays. */
function isClearlyFaster(a: SeenLoad, b: SeenLoad): boolean {
  const differences = a.writes.flatMap((write, i) => (write.isOk && b.writes[i]?.isOk ? [(b.writes[i]?.tookMs ?? 0) - write.tookMs] : []));
  const mean = average(differences);
  const error = Math.sqrt(average(differences.map((each) => (each - mean) ** 2)) / differences.length);
  return mean > 5 * error && mean > 0.06 * meanOf(a);
}

function average(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

/** Text has three significant digits. */
function isClose(told: number, value: number): boolean {
  return Math.abs(told - value) <= 0.006 * Math.abs(value) + 0.006;
}

function isTime(text: string | undefined, ms: number): boolean {
  return isClose(msOf(text), ms);
}

function msOf(text = ''): number {
  const [value, unit] = text.split(' ');
  return Number(value) * (unit === 's' ? 1000 : 1);
}

/** Checks `1.70 to 1.94 ms`, or a single time, against the smallest and the largest value. */
function isRange(text: string | undefined, values: readonly number[]): boolean {
  const [low = '', high = low] = (text ?? '').split(' to ');
  const lowest = low.includes(' ') ? low : `${low} ${high.split(' ')[1]}`;
  return isTime(lowest, Math.min(...values)) && isTime(high, Math.max(...values));
}
