/** Sentences about latency: the conclusion of a sweep, and why the latency rises with the quorum. */
import { traitsOf } from '../../../databases/traits.ts';
import { capitalised, count, list } from '../../../lib/text.ts';
import { type Facts, type MeasuredRow, NEARLY_EQUAL, type SweepStep } from '../facts.ts';
import { ms, msRange } from '../wording.ts';

/** If the means differ from the model by at most this share of the highest predicted mean, the sentence says that they follow it. */
const CLOSE_TO_MODEL = 0.15;

/** Returns the conclusion: how many writes failed, how the latency changes, and which rows were left out. */
export function explainConclusion(facts: Facts): string {
  const { rows, measured, compared, isDoubtful, name } = facts;
  const [fails, requests] = [rows.reduce((sum, row) => sum + row.fails, 0), rows.reduce((sum, row) => sum + row.requests, 0)];
  const others = measured.filter((row) => !compared.includes(row));
  return [
    ...(fails === 0 || measured.length === 0 ? [] : [`${fails} of ${count(requests, 'write')} failed.`]),
    isDoubtful ? `Inconclusive: ${conclusion(facts)}` : capitalised(conclusion(facts)),
    ...exceptionText(facts),
    ...quorumText(facts),
    ...(others.length === 0 ? [] : [`Left out, because their means are not reliable: ${name(others)}.`]),
  ].join(' ');
}

/** Says if the rows of another sweep have different quorums, as with fewer followers than the quorum asks for. */
function quorumText({ measured, isQuorumSweep, result, name }: Facts): string[] {
  const groups = [...Map.groupBy(measured, ({ quorum }) => quorum)];
  if (isQuorumSweep || result.sweep.parameter === 'from' || groups.length < 2) return [];
  return [`The write quorum is not the same: ${list(groups.map(([quorum, rows]) => `${quorum} with ${name(rows)}`))}.`];
}

/** Returns a sentence about the rows that contradict what the first and the last row show; nothing if all rows agree. */
function exceptionText({ exception, trend, name }: Facts): string[] {
  if (exception === null) return [];
  const [from, to] = exception;
  const changeMs = to.avg_latency_ms - from.avg_latency_ms;
  const where = trend === 'flat' ? 'In between it does change' : `But it does not ${trend === 'rising' ? 'rise' : 'fall'} at every step`;
  return [`${where}: at ${name([to])} a write takes ${ms(Math.abs(changeMs))} ${changeMs > 0 ? 'more' : 'less'} than at ${name([from])}.`];
}

function conclusion(facts: Facts): string {
  const { ends, isQuorumSweep, followers, compared } = facts;
  const [only] = compared;
  if (only === undefined) {
    return `no write succeeded ${isQuorumSweep ? 'at any quorum' : 'in any row'}, so this run has no latency to show.`;
  }
  if (ends === null) {
    const where = isQuorumSweep ? `quorum ${only.quorum} of ${followers} followers` : facts.name([only]);
    return `at ${where} a write takes ${ms(only.avg_latency_ms)} on average${modelAside(only)}.`;
  }
  if (!isQuorumSweep) return concludeAcross(facts, ends);
  const [first, last] = ends;
  const [from, to] = [ms(first.avg_latency_ms), ms(last.avg_latency_ms)];
  const span = `from quorum ${first.quorum} (${from}) to quorum ${last.quorum} (${to}) of ${followers} followers`;
  switch (facts.trend) {
    case 'rising': {
      const each = facts.exception === null ? `, ${ms(facts.changeMs / (last.quorum - first.quorum))} for each additional follower` : '';
      const steps = facts.largestStep === null ? each : `, with one step larger than the others: ${sayStep(facts.largestStep)}`;
      return `the mean write latency rises ${span}${steps}${deviation(facts)}.`;
    }
    case 'falling':
      return (
        `the mean write latency falls ${span}, which waiting for more followers cannot cause: ` +
        `quorum ${first.quorum} may have run into a cold start, or the machine was busy with other work.`
      );
    case 'flat':
      return facts.expectsRise
        ? `the mean write latency ${facts.changeMs > facts.noiseMs ? 'hardly rises' : 'does not rise'} ${span}, ` +
            `although the delays alone would add ${ms(facts.expectedChangeMs ?? 0)}.`
        : `the write quorum makes no difference to the mean write latency ${span}, and with these delays it should not: ` +
            'all followers answer at practically the same time.';
    default:
      return `it is unclear whether the mean write latency rises ${span}: the difference is within the noise. Increase --writes.`;
  }
}

/** Returns a clause like `quorum 5 waits for n6, and takes 553 ms more than quorum 4`. */
export function sayStep({ from, to, changeMs, waitsFor }: SweepStep): string {
  return `quorum ${to} ${waitsFor === null ? '' : `waits for ${waitsFor}, and `}takes ${ms(changeMs)} more than quorum ${from}`;
}

function modelAside({ model_ms }: MeasuredRow): string {
  return model_ms === null ? '' : `, where the delays alone predict ${ms(model_ms)}`;
}

/** Returns the largest distance between a mean and the model; empty if a row has no model, or if the distance is large. */
function deviation({ compared, isQuorumSweep }: Facts): string {
  const distances = compared.flatMap((row) => (row.model_ms === null ? [] : [Math.abs(row.avg_latency_ms - row.model_ms)]));
  const largest = Math.max(...distances);
  const isClose = largest <= CLOSE_TO_MODEL * Math.max(...compared.map((row) => row.model_ms ?? 0));
  return distances.length < compared.length || !isClose
    ? ''
    : `. ${isQuorumSweep ? 'At every quorum' : 'In every row'}, the mean is within ${ms(largest)} of what the delays alone predict`;
}

export function explainRise(facts: Facts): string | null {
  const { trend, expectsRise, followers, compared, isQuorumSweep } = facts;
  if (!isQuorumSweep || trend !== 'rising' || !expectsRise) return null;
  const ks = compared.map((row) => row.quorum);
  const examples = [
    ...(ks.includes(1) ? ['quorum 1 waits for the fastest follower of each write'] : []),
    ...(ks.includes(followers) && followers > 1 ? [`quorum ${followers} ${ks.includes(1) ? '' : 'waits '}for the slowest`] : []),
  ];
  return (
    'A write is acknowledged when the leader and k followers have stored it. The leader sends it to all followers at once, ' +
    `so it waits for the k-th smallest of its ${followers} delays${examples.length === 0 ? '' : `: ${list(examples)}`}.`
  );
}

export function explainReplication({ rows, isQuorumSweep }: Facts): string | null {
  const means = rows.flatMap((row) => (row.replication_ms === null ? [] : [row.replication_ms.mean]));
  const [least, most] = [Math.min(...means), Math.max(...means)];
  if (!isQuorumSweep || means.length < 2 || most - least > NEARLY_EQUAL * most) return null;
  return `On average, replication to a follower takes ${msRange(means)} at every quorum. Only the time that the client waits changes.`;
}

export function explainQuorumZero({ measured, result, isQuorumSweep }: Facts): string | null {
  const zero = measured.find((row) => row.quorum === 0);
  if (zero === undefined || !isQuorumSweep) return null;
  const copy = traitsOf(result.cluster.store).isDurable ? 'own durable copy' : 'own copy';
  return (
    `Quorum 0 is asynchronous replication: the ${ms(zero.avg_latency_ms)} are the request and the leader’s ${copy}, ` +
    'and a write that only the leader has is lost if the leader fails.'
  );
}

/** Returns the conclusion of a sweep of another parameter than the quorum. It begins with a small letter. */
function concludeAcross(facts: Facts, [first, last]: NonNullable<Facts['ends']>): string {
  const { trend, changeMs, noiseMs, expectedChangeMs, name } = facts;
  const span = `from ${name([first])} (${ms(first.avg_latency_ms)}) to ${name([last])} (${ms(last.avg_latency_ms)})`;
  if (trend === 'undecided') return `it is unclear whether the mean write latency changes ${span}: a single success has no interval.`;
  const isExpected = expectedChangeMs !== null && Math.abs(expectedChangeMs - changeMs) <= noiseMs;
  if (trend === 'flat') {
    const within = `the mean write latency changes ${span} by no more than the noise (±${ms(noiseMs)})`;
    return isExpected || expectedChangeMs === null
      ? `${within}.`
      : `${within}, although the delays alone would change it by ${ms(Math.abs(expectedChangeMs))}.`;
  }
  const direction = trend === 'rising' ? 'rises' : 'falls';
  const verb = typeof first.x === 'string' ? 'ranges' : direction;
  return `the mean write latency ${verb} ${span}${expectation(facts)}.`;
}

function expectation(facts: Facts): string {
  const { changeMs, expectedChangeMs } = facts;
  const close = deviation(facts);
  if (close !== '' || expectedChangeMs === null) return close;
  // A model that changes in the other direction explains nothing.
  const explained = Math.sign(expectedChangeMs) === Math.sign(changeMs) ? Math.abs(expectedChangeMs) : 0;
  return `, ${explained === 0 ? 'none' : ms(explained)} of which the delays alone predict`;
}
