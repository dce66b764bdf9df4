/**
 * Turns the output of `ping` into delays like those between the user's machines. A write waits for a round trip to a follower,
 * which is what ping measures.
 *
 * Invariant: whatever the delays do not represent, such as lost packets and single slow replies, is named in a warning.
 */
import { type Distribution, formatDistribution } from './distribution.ts';
import type { PingedHost, PingOutput, PingRun } from './ping-reader.ts';
import { fail, ok, type Result } from './result.ts';
import { count, jsonStart } from './text.ts';
import { formatMs, percent } from './units.ts';

export interface PingDelays {
  /** In the format of `--delay`, with one entry for each host, in the order of the output: n2 is the first. */
  readonly delays: string;
  /** Which follower stands for which host, such as `n2 = db2 (10.0.0.2)`. */
  readonly followers: readonly string[];
  readonly warnings: readonly string[];
}

interface Moments {
  readonly mean: number;
  readonly deviation: number;
}

/** A reply that is so many times slower than the median would decide the mean and the deviation alone. */
const OUTLIER_FACTOR = 5;

/** Fails if a host did not reply, because its delay is unknown. */
export function delaysOfPing({ hosts, ignored, unattributedLossPercent }: PingOutput): Result<PingDelays> {
  const silent = hosts.filter(({ runs }) => !runs.some(hasReplies)).map(({ name }) => name);
  if (silent.length > 0) {
    const [these, them] = silent.length === 1 ? ['this host', 'it'] : ['these hosts', 'them'];
    return fail(`no reply from ${these}: ${silent.join(', ')}. Remove ${them} from the output, or ping ${them} again`);
  }
  if (hosts.length === 0)
    return fail('expected the output of `ping -c 20 HOST`, and found no reply in it; `LC_ALL=C ping -c 20 HOST` prints it in English');
  const followers = hosts.map((host, index) => ({ id: `n${index + 2}`, host, ...delayOf(host) }));
  const warnings = followers.flatMap(({ id, host, doubt }) =>
    [lossWarning(host), doubt].flatMap((text) => (text === null ? [] : [`${id}: ${text}`])),
  );
  if (unattributedLossPercent > 0)
    warnings.push(`a host lost ${percent(unattributedLossPercent / 100, { digits: 3 })} of its packets; the delays do not include that`);
  if (ignored !== null)
    warnings.push(`ignored ${count(ignored.count, 'line')}, beginning with line ${ignored.line}: ${jsonStart(ignored.text, 80)}`);
  return ok({
    delays: followers.map(({ id, delay }) => `${id}=${formatDistribution(delay)}`).join(','),
    followers: followers.map(({ id, host }) => `${id} = ${describeHost(host)}`),
    warnings,
  });
}

/** Returns how many hosts the delays of `delaysOfPing` have. */
export function hostsIn(delays: string): number {
  return delays.split(/,(?=n\d+=)/).length;
}

function hasReplies({ times, summary }: PingRun): boolean {
  return times.length > 0 || summary !== null;
}

function describeHost({ name, address, runs }: PingedHost): string {
  const details = [
    ...(name === null || address === null || name === address ? [] : [address]),
    ...(runs.length > 1 ? [`${runs.length} runs of ping merged`] : []),
  ];
  return `${name ?? address ?? 'a summary without a host name'}${details.length === 0 ? '' : ` (${details.join(', ')})`}`;
}

function lossWarning({ runs }: PingedHost): string | null {
  const lossPercent = runs.reduce((most, run) => Math.max(most, lossPercentOf(run)), 0);
  if (lossPercent === 0) return null;
  return `${percent(lossPercent / 100, { digits: 3 })} of the packets were lost${runs.length > 1 ? ' in one run' : ''}; the delays do not include that`;
}

/** Without a summary, the gaps between sequence numbers show the loss. */
function lossPercentOf(run: PingRun): number {
  if (run.lossPercent !== null) return run.lossPercent;
  if (!hasReplies(run)) return 100;
  const numbers = Float64Array.from(run.sequenceNumbers).sort();
  return numbers.length === 0 ? 0 : 100 * (1 - numbers.length / ((numbers.at(-1) as number) - (numbers[0] as number) + 1));
}

function delayOf({ runs }: PingedHost): { readonly delay: Distribution; readonly doubt: string | null } {
  const times = Float64Array.from(runs.flatMap((run) => run.times)).sort();
  const median = times[(times.length - 1) >> 1] ?? 0;
  // Windows rounds to whole milliseconds, so a median of 0 has no multiples.
  const usual = median === 0 ? times : times.filter((ms) => ms <= OUTLIER_FACTOR * median);
  if (usual.length < times.length) {
    const doubt =
      `${times.length - usual.length} of ${times.length} replies took up to ${formatMs(times.at(-1) as number)}, ` +
      `more than ${OUTLIER_FACTOR} times the median of ${formatMs(median)}; the delays do not include them`;
    return { delay: distributionOf(momentsOf(usual)), doubt };
  }
  const answered = runs.filter(hasReplies);
  const hasAllTimes = answered.length > 1 && answered.every((run) => run.times.length > 0);
  const moments = hasAllTimes ? momentsOf(times) : pooled(answered.map((run) => run.summary ?? momentsOf(Float64Array.from(run.times))));
  return { delay: distributionOf(moments), doubt: summaryDoubt(answered) };
}

function summaryDoubt(runs: readonly PingRun[]): string | null {
  const skewed = runs
    .flatMap(({ summary }) => summary ?? [])
    .find(({ min, mean, deviation }) => deviation > mean || (min > 0 && mean > OUTLIER_FACTOR * min));
  if (skewed === undefined) return null;
  return `replies took ${formatMs(skewed.min)} to ${formatMs(skewed.max)}, so a few slow ones may decide the delay; give all replies, not only the summary`;
}

function momentsOf(times: Float64Array): Moments {
  const mean = times.reduce((sum, ms) => sum + ms, 0) / times.length;
  return { mean, deviation: Math.sqrt(times.reduce((sum, ms) => sum + (ms - mean) ** 2, 0) / times.length) };
}

/** Each run has the same weight. */
function pooled(runs: readonly Moments[]): Moments {
  const between = momentsOf(Float64Array.from(runs, ({ mean }) => mean));
  const within = runs.reduce((sum, { deviation }) => sum + deviation ** 2, 0) / runs.length;
  return { mean: between.mean, deviation: Math.sqrt(within + between.deviation ** 2) };
}

/** Round trips are never much shorter than most, but sometimes much longer, like a lognormal distribution. */
function distributionOf({ mean, deviation }: Moments): Distribution {
  if (mean === 0 || deviation / mean < 1e-6) return { kind: 'constant', value: rounded(mean) };
  const variance = Math.log1p((deviation / mean) ** 2);
  return { kind: 'lognormal', median: rounded(mean / Math.exp(variance / 2)), sigma: rounded(Math.sqrt(variance)) };
}

function rounded(value: number): number {
  return Number(value.toPrecision(4));
}
