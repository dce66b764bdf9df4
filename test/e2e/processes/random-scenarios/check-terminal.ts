/** Checks that the terminal hides no harm and no doubt, although it leaves out details. It shares no code with kvctl. */
import { isInMatrix } from './check-matrices.ts';
import { isLength, mustReport, type PrintedTable, withoutDoubts } from './check-tables.ts';
import { failuresIn, provenLosses, type RawRun } from './raw-run.ts';

interface Stored {
  readonly expectations: readonly { readonly threshold: string; readonly step: string; readonly is_met: boolean }[];
  readonly findings: readonly { readonly kind: string; readonly text: string }[];
  readonly parity: readonly { readonly moment: string; readonly rows: readonly { readonly status: string }[] }[];
}

const NEVER_HIDDEN = ['failed', 'lost', 'write outage', 'failed reads', 'stale reads', 'mean', 'p95'];

/** `table` is the first table of the Markdown, whose cells check-tables.ts has checked. */
export function checkTerminal(stdout: string, run: RawRun, table: PrintedTable, stored: Stored): string[] {
  // check-matrices.ts has the rows of a matrix.
  const inMatrices = run.loads.filter((load) => isInMatrix(load, run));
  const rows = table.rows.filter((row) => !inMatrices.some(({ step }) => (row['load'] ?? step) === step));
  const hidden = [
    ...hiddenRows(withoutDoubts(stdout), rows, inMatrices.length > 0),
    ...hiddenHarms(run, table),
    ...hiddenFindings(stdout, stored),
  ];
  return hidden.map((what) => `the terminal lacks ${what}`);
}

function hiddenRows(stdout: string, rows: PrintedTable['rows'], hasMatrices: boolean): string[] {
  const lines =
    stdout
      .split(/^Latency in ms.*\n/m)[1]
      ?.split('\n\n')[0]
      ?.split('\n') ?? [];
  const cellsByLine = lines.map((line) => line.trim().split(/ {2,}/));
  const hidden = rows.filter((row) => {
    const required = NEVER_HIDDEN.flatMap((heading) => row[heading] || []).filter(
      // Beside matrices, the list lacks the columns that only their rows need.
      (cell) => !hasMatrices || !/^(?:0|0 %|-)$/.test(cell),
    );
    const isRow = (cells: string[]): boolean =>
      cells.every((cell) => Object.values(row).some((value) => value.replace(/^> /, '') === cell || isRounded(cell, value)));
    return !cellsByLine.some((cells) => isRow(cells) && required.every((cell) => cells.includes(cell)));
  });
  return hidden.map((row) => JSON.stringify(row));
}

/** A column has the decimals of its largest number, which may be in a row of a matrix. */
function isRounded(cell: string, value: string): boolean {
  return (
    /^[\d.]+$/.test(cell) &&
    /^[\d.]+$/.test(value) &&
    Math.abs(Number(cell) - Number(value)) <= 0.55 * 10 ** -(value.split('.')[1]?.length ?? 0)
  );
}

function hiddenHarms({ loads }: RawRun, { rows }: PrintedTable): string[] {
  const occurred = {
    failed: loads.some(({ writes }) => failuresIn(writes) > 0),
    'failed reads': loads.some(({ reads }) => failuresIn(reads) > 0),
    lost: loads.some((load) => provenLosses(load) > 0),
  };
  const columns = Object.entries(occurred).filter(([heading, hasOccurred]) => hasOccurred && rows[0]?.[heading] === undefined);
  const lengths = rows.flatMap((row) => row['write outage']?.split(', ') ?? []);
  const outages = loads.flatMap(mustReport).filter((outage) => !lengths.some((length) => isLength(length, outage)));
  return [...columns.map(([heading]) => `the column "${heading}"`), ...outages.map(({ fromMs }) => `the outage from ${fromMs} ms`)];
}

function hiddenFindings(stdout: string, { expectations, findings, parity }: Stored): string[] {
  const missed = expectations
    .filter((each) => !each.is_met)
    .map(({ threshold, step }) => `${threshold} (${step === 'all' ? 'got' : `${step}:`} `);
  const unchecked = findings.filter(({ kind }) => kind === 'unchecked').map(({ text }) => text);
  const required = [...missed, ...unchecked];
  const finalStates = parity.filter(({ moment }) => moment === 'settled').flatMap(({ rows }) => rows.map(({ status }) => status));
  if (finalStates.includes('lag') && !stdout.includes('the followers without a fault matched'))
    required.push(stdout.includes(' cut off\n') ? ' cut off\n' : 'never (waited');
  if (finalStates.includes('mismatch')) required.push('Mismatch: ');
  if (findings.some(({ kind }) => kind === 'unreliable_mean')) required.push('\n? ');
  return required.filter((text) => !stdout.includes(text)).map((text) => JSON.stringify(text));
}
