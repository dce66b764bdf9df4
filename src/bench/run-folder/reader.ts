/** Reads and checks the files of a run. Throws `io` for a file that is missing or damaged. */
import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { fileError } from '../../io/file-error.ts';
import { readFileWithin } from '../../io/incoming.ts';
import { decodeText } from '../../lib/decode.ts';
import { KvctlError } from '../../lib/errors.ts';
import { LineSplitter } from '../../lib/line-splitter.ts';
import { newerFormatError } from '../../lib/stored-format.ts';
import { parseJson } from '../../lib/text.ts';
import { sampleSchema } from '../../store/client/sample.ts';
import { type DurabilityTrial, trialSchema } from '../analysis/durability.ts';
import { addAwayFollowers } from '../analysis/followers/away-followers.ts';
import { lagSampleSchema } from '../analysis/followers/lag.ts';
import { type Load, withLoads } from '../analysis/loads.ts';
import { addTradeoffs } from '../analysis/quorums/add-tradeoffs.ts';
import { type RunResult, runSchema } from '../analysis/schemas/result-schema.ts';
import { addTimelines } from '../analysis/timeline.ts';
import { hasMeasurements } from '../analysis/verdict/run-verdict.ts';
import type { ReportInput } from '../report/input.ts';
import { kindOf, type RunKind, withFacts } from '../report/kinds/run-kind.ts';
import { withHeadline } from '../report/report.ts';
import { RUN_FILES, RUN_FORMAT } from './layout.ts';
import { FORMAT_3, format3Schema } from './migration/format-3.ts';
import { migrateSamples, migrateSummary } from './migration/from-format-3.ts';
import { FORMAT_4, migrateFormat4 } from './migration/from-format-4.ts';
import { FORMAT_5, format5Schema, migrateFormat5 } from './migration/from-format-5.ts';
import { FORMAT_6, format6Schema, migrateFormat6 } from './migration/from-format-6.ts';

/** The saved results and raw data of a run. */
export interface SavedRun extends Pick<ReportInput, 'environment' | 'startedAt' | 'command' | 'result' | 'lag'> {
  /** The absolute path, in which links such as `runs/latest` are resolved. */
  readonly dir: string;
  /** Undefined for a run of the core. */
  readonly runKind: RunKind | undefined;
  readonly ending: z.infer<typeof outcomeSchema>['ending'];
  readonly runsOfSeries: number | undefined;
  readonly loads: readonly Load[];
  /** The requests by the name of their row or step; empty if the file is missing. */
  readonly samples: ReadonlyMap<string, readonly RowSample[]>;
  /** The trials of a durability run, in the order in which they were made. */
  readonly trials: readonly DurabilityTrial[];
  /** Messages for people about incomplete data. */
  readonly remarks: readonly string[];
}

/** Where runs are kept, below the current directory. */
export const RUNS = 'runs';
const MAX_DOCUMENT_BYTES = 256 * 2 ** 20;
/** About four million requests. Many more do not fit into the memory of Node.js. */
const MAX_RECORDS_BYTES = 2 ** 30;
const MAX_LINE_BYTES = 2 ** 20;

/** Returns true if the folder has a readable summary with measurements. */
export async function hasMeasured(dir: string): Promise<boolean> {
  try {
    const { format } = await readOutcome(dir);
    return hasMeasurements(await readSummary(dir, format));
  } catch {
    return false;
  }
}

/** Reads the whole run into memory. A million requests take some hundred MB. */
export async function readRun(dir: string, kinds: readonly RunKind[] = []): Promise<SavedRun> {
  // This file comes first because it contains the format of all others.
  const { format, ending, started_at: startedAt, command, runs: runsOfSeries } = await readOutcome(dir);
  const remarks = ending === 'running' ? ['this run has not ended, or was killed: what it had measured by then is shown'] : [];
  const environment = await readDocument(dir, RUN_FILES.environment, environmentSchema);
  const found = await readSummary(dir, format);
  // The summary is stored before its step ends, so it is unknown how far a killed run got after that.
  const ofCore = ending === 'running' ? { ...found, steps: found.steps.filter(({ status }) => status !== 'skipped') } : found;
  const runKind = kindOf(ofCore, kinds);
  const summary = withFacts({ ...ofCore, ...(runKind && checkDocument(dir, RUN_FILES.summary, ofCore, runKind.schema)) }, runKind);
  const stored = await readRecords(dir, RUN_FILES.samples, rowSampleSchema, remarks);
  const byRow = Map.groupBy(stored, ({ row }) => row);
  const samples = format === FORMAT_3 ? migrateSamples(byRow, summary) : byRow;
  const lag = Map.groupBy(await readRecords(dir, RUN_FILES.lag, rowLagSchema, remarks), ({ row }) => row);
  // A run that was killed lacks some derived results, so they are computed here: which lagging followers were down or cut off (away), what
  // each quorum costs and protects (tradeoffs), the phases of each load (timelines), and the headline.
  const withTradeoffs = addTradeoffs(addAwayFollowers(summary), samples);
  const result = withHeadline(addTimelines(withTradeoffs, samples, lag), runKind);
  const trials = await readRecords(dir, RUN_FILES.trials, trialSchema, remarks);
  if (result.sweeps.length > 0 && samples.size === 0) {
    remarks.push(`${RUN_FILES.samples} has no requests, so that nothing is known of single ones`);
  }
  return {
    dir,
    runKind,
    ending,
    runsOfSeries,
    environment,
    startedAt,
    command,
    result,
    loads: withLoads(result).loads,
    samples,
    lag,
    trials,
    remarks,
  };
}

async function readOutcome(dir: string): Promise<z.infer<typeof outcomeSchema>> {
  const { format } = await readDocument(dir, RUN_FILES.outcome, z.object({ format: z.unknown().optional() }));
  if (typeof format === 'number' && format > RUN_FORMAT) throw newerFormatError(dir, format, RUN_FORMAT);
  return readDocument(dir, RUN_FILES.outcome, outcomeSchema);
}

async function readSummary(dir: string, format: number): Promise<RunResult> {
  const summary = await readJson(dir, RUN_FILES.summary);
  if (summary === null)
    throw unreadableRunError(dir, `expected a run with results in ${dir}, got one that ended before anything was measured`);
  if (format === RUN_FORMAT) return checkDocument(dir, RUN_FILES.summary, summary, runSchema);
  return migrateFormat6(await readAsFormat6(dir, format, summary));
}

async function readAsFormat6(dir: string, format: number, summary: object): Promise<RunResult> {
  if (format === FORMAT_6) return checkDocument(dir, RUN_FILES.summary, summary, format6Schema);
  if (format === FORMAT_5) return migrateFormat5(checkDocument(dir, RUN_FILES.summary, summary, format5Schema));
  // The earlier formats have no `after`, and always read the replicas, so `migrateFormat5` would not change them.
  if (format === FORMAT_4) return migrateFormat4(checkDocument(dir, RUN_FILES.summary, summary, runSchema));
  // The migration can do without the plan, so a damaged one is no error.
  const spec = await readJson(dir, RUN_FILES.spec).catch(() => null);
  return migrateFormat4(migrateSummary(checkDocument(dir, RUN_FILES.summary, summary, format3Schema), spec));
}

/** Reads a JSON file that every run has. */
export async function readDocument<T>(dir: string, file: string, schema: z.ZodType<T>): Promise<T> {
  const value = await readJson(dir, file);
  if (value === null) throw unreadableRunError(dir, `expected the directory of a run, got ${dir}, which has no ${file}`);
  return checkDocument(dir, file, value, schema);
}

/** Returns null if the file does not exist. */
async function readJson(dir: string, file: string): Promise<object | null> {
  const path = join(dir, file);
  const bytes = await readFileWithin(path, MAX_DOCUMENT_BYTES, `to read ${path}`).catch((error: unknown) => {
    if (error instanceof KvctlError && error.detail['code'] === 'ENOENT') return null;
    // A file that is too large is a `usage` error of `readFileWithin`. Here it becomes `io`, like every other unreadable file of a run.
    const isTooLarge = error instanceof KvctlError && error.code === 'usage';
    throw isTooLarge ? unreadableRunError(path, error.message, error) : error;
  });
  if (bytes === null) return null;
  const text = decodeText(bytes);
  if (!text.ok) throw unreadableRunError(path, `expected text in UTF-8 in ${path}, got ${text.message}`);
  const value = parseJson(text.value);
  if (typeof value === 'object' && value !== null) return value;
  throw unreadableRunError(path, `expected a JSON document in ${path}, got ${text.value === '' ? 'an empty file' : 'other text'}`);
}

function checkDocument<T>(dir: string, file: string, value: unknown, schema: z.ZodType<T>): T {
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  const path = join(dir, file);
  throw unreadableRunError(path, `cannot read ${path} (${firstIssue(parsed.error)}): repeat the run, or open its report.html in a browser`);
}

/** Returns the path of the first mistake and what is wrong there. */
function firstIssue({ issues: [issue] }: z.ZodError): string {
  if (issue === undefined) return 'something is wrong';
  const where = issue.path.map((part) => (typeof part === 'number' ? `[${part}]` : `.${String(part)}`)).join('');
  const what = issue.message.replace(/^Invalid input: /, '').replace('received undefined', 'but it is missing');
  return `${where.replace(/^\./, '') || 'the document'}: ${what}`;
}

/**
 * Returns the records of an NDJSON file, none if it is missing. An incomplete last line means that the writer was killed, which
 * adds a remark. Any other invalid line causes an error.
 */
async function readRecords<T>(dir: string, file: string, schema: z.ZodType<T>, remarks: string[]): Promise<T[]> {
  const path = join(dir, file);
  const records: T[] = [];
  let lineNumber = 0;
  let invalidLineNumber: number | null = null;
  // O_NONBLOCK, because opening a named pipe would wait for a program that writes to it.
  const handle = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return null;
    throw fileError(`expected to read ${path}`, error, '', { path });
  });
  if (handle === null) return records;
  const requireWithin = (size: number, maxBytes: number, what: string): void => {
    if (size > maxBytes) throw unreadableRunError(path, `${path}: expected ${what} of at most ${maxBytes / 2 ** 20} MiB, got more`);
  };
  const parseLine = (line: string): void => {
    lineNumber += 1;
    if (line.trim() === '') return;
    // Only the last line may be invalid, and another one follows here.
    if (invalidLineNumber !== null)
      throw unreadableRunError(path, `expected one JSON document per line in ${path}, got something else in line ${invalidLineNumber}`);
    const value = parseJson(line);
    if (value === undefined) invalidLineNumber = lineNumber;
    else records.push(checkDocument(dir, `${file}, line ${lineNumber}`, value, schema));
  };
  const lines = new LineSplitter({ isStrict: true });
  try {
    requireWithin((await handle.stat()).size, MAX_RECORDS_BYTES, 'a file');
    for await (const chunk of handle.createReadStream({ autoClose: false })) {
      for (const line of lines.push(chunk as Buffer)) parseLine(line);
      requireWithin(lines.pending, MAX_LINE_BYTES, 'lines');
    }
    parseLine(unterminatedLine(lines));
  } catch (error) {
    if (!isInvalidUtf8(error)) throw error;
    throw unreadableRunError(path, `expected text in UTF-8 in ${path}, got invalid bytes after line ${lineNumber}`, error);
  } finally {
    await handle.close();
  }
  if (invalidLineNumber !== null) remarks.push(`the last line of ${file} is torn and left out: the run died while it was written`);
  return records;
}

/** Returns the text after the last line feed. If it ends within a character, returns a placeholder that is invalid JSON. */
function unterminatedLine(lines: LineSplitter): string {
  try {
    return lines.end();
  } catch (error) {
    if (isInvalidUtf8(error)) return '\ufffd';
    throw error;
  }
}

function isInvalidUtf8(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ERR_ENCODING_INVALID_ENCODED_DATA';
}

export function unreadableRunError(path: string, message: string, cause?: unknown): KvctlError {
  return new KvctlError('io', message, { path }, cause);
}

/** A line of samples.ndjson. `row` names the row that the request belongs to. */
const rowSampleSchema = sampleSchema.extend({ row: z.string() });
export type RowSample = z.infer<typeof rowSampleSchema>;

const rowLagSchema = lagSampleSchema.extend({ row: z.string() });

const outcomeSchema = z.object({
  format: z.literal([FORMAT_3, FORMAT_4, FORMAT_5, FORMAT_6, RUN_FORMAT], {
    error: ({ input }) => `expected ${FORMAT_3} to ${RUN_FORMAT}, got ${JSON.stringify(input) ?? 'none'}`,
  }),
  /** `running` until the run has ended, and forever if it was killed. */
  ending: z.enum(['running', 'complete', 'interrupted', 'failed']),
  started_at: z.string(),
  command: z.string(),
  /** The value of `--runs`; absent in a single run. */
  runs: z.int().min(1).optional(),
});

const environmentSchema = z.record(z.string(), z.string());
