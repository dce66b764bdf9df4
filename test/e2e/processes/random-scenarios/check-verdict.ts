/** Computes the exit code of a run by the table of docs/exit-codes.md. Only whether the machine disturbed a mean is taken from kvctl. */
import type { WrittenThreshold } from './draw.ts';
import { failuresIn, type RawLoad, type RawRun, type Write } from './raw-run.ts';

export interface StoredVerdict {
  readonly verdict: string;
  readonly sweeps: readonly { readonly results: readonly StoredRow[] }[];
}

interface StoredRow {
  readonly row: string;
  readonly caveats: readonly { readonly code: string }[];
}

const VERDICTS: Readonly<Record<number, string>> = { 0: 'ok', 5: 'inconclusive', 99: 'threshold' };

/** `outputs` are the terminal, which comes first, and the pages. */
export function checkVerdict(run: RawRun, stored: StoredVerdict, exitCode: number | null, outputs: readonly string[]): string[] {
  const rows = stored.sweeps.flatMap(({ results }) => results);
  const judged = run.loads.map((load) => judgeLoad(load, rows, run.thresholds));
  const isInconclusive = judged.some((each) => each.isFailing || each.hasFailingReads || (each.isUnreliable && !run.acceptsInconclusive));
  const code = Math.max(judged.some(({ isMissed }) => isMissed) ? 99 : 0, isInconclusive ? 5 : 0);
  if (exitCode !== code) return [`the exit code is ${exitCode}, but the raw data give ${code}: ${JSON.stringify(judged)}`];

  const problems: string[] = [];
  const line = new RegExp(`(?:^|>)${code === 99 ? 'not as expected' : VERDICTS[code]}: `, 'm');
  if (stored.verdict !== VERDICTS[code] || !outputs.every((text) => line.test(text))) problems.push('an output has another verdict');
  const advice = /^ {2}expect: \{ (.*) \}$/m.exec(outputs[0] ?? '')?.[1] ?? '';
  for (const [index, { name, sweep }] of run.loads.entries()) {
    const isAdvised = [name, sweep].some((each) => `, ${advice}`.includes(`, ${each}: [failed>0`));
    if (isAdvised !== (code === 5 && judged[index]?.isFailing)) problems.push(`wrong or missing advice for the failures of ${name}`);
  }
  return problems;
}

function judgeLoad(load: RawLoad, allRows: readonly StoredRow[], all: readonly WrittenThreshold[]) {
  const rows = allRows.filter(({ row }) => row.replace(/ from=.*/, '') === load.name);
  const writesOf = (row: string): Write[] => load.writes.filter((write) => write.row === row);
  const readsOf = (row: string): Write[] => load.reads.filter((read) => read.row === row);
  const ofLoad = all.filter(({ selector }) => ['all', load.step, load.name].includes(selector));
  const ofParts = all.filter(({ selector }) => selector.startsWith(`${load.name} from=`));
  const thresholdsOf = (row: string): WrittenThreshold[] => [...ofLoad, ...ofParts.filter(({ selector }) => selector === row)];

  const holdsForLoad = ({ about, holds }: WrittenThreshold): boolean =>
    about === 'latency'
      ? rows.every(({ row }) => holds(writesOf(row)) || holds(sentAfterChange(load, row)))
      : holds(load.writes, load.reads);
  const isMissed = !ofLoad.every(holdsForLoad) || !ofParts.every(({ selector, holds }) => holds(writesOf(selector), readsOf(selector)));

  const limitsLatency = [...ofLoad, ...ofParts].some(({ about }) => about === 'latency');
  const isCovered = (row: string): boolean => thresholdsOf(row).some(({ about }) => about === 'failures');
  const isPlanned = (row: string): boolean => load.during.length > 0 && thresholdsOf(row).length > 0 && !limitsLatency;
  const withOwnFailures = rows.filter(({ row }, index) => {
    const followsFailures = failuresIn(writesOf(rows[index - 1]?.row ?? '')) > 0;
    return failuresIn(followsFailures ? sentAfterChange(load, row) : writesOf(row)) > 0;
  });
  const isTolerated = (row: string): boolean => failuresIn(writesOf(row)) <= writesOf(row).length / 100;
  const isAccepted = (row: string): boolean => isCovered(row) || isPlanned(row);
  const isFailing = rows.some(({ row }, index) => {
    const origin = withOwnFailures.findLast((each) => rows.indexOf(each) <= index)?.row ?? row;
    return !isTolerated(row) && !isAccepted(row) && !isAccepted(origin);
  });

  const expectsFailures = (row: string): boolean => withOwnFailures.some((each) => each.row === row) && isCovered(row);
  const failingReads = rows.filter(({ row }) => failuresIn(readsOf(row)) > readsOf(row).length / 100);
  const hasFailingReads = failingReads.some(({ row }) => !isPlanned(row) && !expectsFailures(row));

  // All thresholds on a latency are upper limits, so only a cause that can lower a latency makes them inconclusive.
  const needingMean = rows.filter(({ row }) => thresholdsOf(row).some(({ about }) => about === 'latency'));
  const isUnreliable = needingMean.some(({ caveats }) =>
    caveats.some(({ code }) => /_(changed|left|returned|unconfirmed)$/.test(code) || code === 'late_fault'),
  );
  return { isMissed, isFailing, hasFailingReads, isUnreliable };
}

/** Returns the writes of a row that were sent when the change of the quorum or the network that begins it had taken effect. */
function sentAfterChange({ writes, events }: RawLoad, row: string): Write[] {
  const own = writes.filter((write) => write.row === row);
  const firstMs = Math.min(...own.map(({ intendedMs }) => intendedMs));
  const changes = events.filter(({ kind, beganMs }) => ['quorum', 'network'].includes(kind) && beganMs <= firstMs + 0.001);
  const latest = changes.filter(({ beganMs }) => beganMs === changes.at(-1)?.beganMs);
  return own.filter(({ startMs }) => latest.every(({ doneMs }) => startMs >= doneMs));
}
