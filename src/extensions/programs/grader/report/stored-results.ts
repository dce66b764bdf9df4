/**
 * The results of earlier gradings, one file for each directory of a submission, in the state directory. By them, a course can be continued,
 * and a result says what is different from the one before.
 *
 * A result is used again if the files of the submission, the options and the checks are the same. Results of other versions of kvctl are still
 * compared: `decided`, `decided_by` and `graded_at` have the same meaning in every format, and other members are read only in the present one.
 */

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { packageRoot } from '#entry';
import { realPath, stateHome } from '../../../../cluster/state/paths.ts';
import { commitOf, readVersion } from '../../../../io/installation.ts';
import { replaceFile } from '../../../../io/private-files.ts';
import { readText } from '../../../../io/read-text.ts';
import { stillMsBetween } from '../../../../io/suspension.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { parseJson } from '../../../../lib/text.ts';
import type { Ms } from '../../../../lib/units.ts';
import { isTemporary } from '../../labs/grading-error.ts';
import { CHECKS_VERSION } from '../checks/all.ts';
import type { GradeOptions } from '../grade-submission.ts';
import { filesDigest } from '../submission/files-digest.ts';
import type { Changes, GradeReport } from './document.ts';

/** Raised by changes of the members that are read only in the present format. */
const FORMAT = 1;
/** How many results with different options are kept. */
const MAX_RESULTS = 4;

type Decided = Readonly<Record<string, 'pass' | 'fail'>>;

/** What a verdict is of. Only other files with the same options can fix a check. */
interface Basis {
  readonly files?: string;
  /** All options but the choice of checks. */
  readonly options?: string;
  /** ISO 8601. */
  readonly graded_at: string;
}
type Trouble = Pick<KvctlError, 'code' | 'message' | 'detail'>;

/** The whole result of a grading: a report, or why there is none. */
export type Outcome = { readonly report: GradeReport } | { readonly trouble: KvctlError };

interface StoredFile {
  readonly format: number;
  /** For people. */
  readonly directory: string;
  /** ISO 8601. */
  readonly graded_at: string;
  /** The last verdict of each check that was not unknown. */
  readonly decided: Decided;
  /** The basis of each of these verdicts, because `--only` decides some of them later than others. */
  readonly decided_by: Readonly<Record<string, Basis>>;
  /** The newest first. */
  readonly results: readonly StoredResult[];
  /** Of `results`, which are not used if they were damaged. */
  readonly digest?: string;
}

interface StoredResult {
  /** Equal for equal files, options and checks. */
  readonly files: string;
  readonly options: string;
  readonly report?: GradeReport;
  readonly trouble?: Trouble;
}

/** Results of one submission. `files` is its digest from before the grading, so that a change during it counts. */
export class StoredResults {
  readonly #file: string;
  readonly #directory: string;
  readonly #stored: StoredFile | null;
  readonly #files: string;
  readonly #options: string;
  /** The same without the choice of checks. */
  readonly #conditions: string;
  readonly #isTrusted: boolean;
  readonly #beganMs: Ms = performance.now();

  constructor(root: string, options: GradeOptions, home = stateHome()) {
    this.#directory = realPath(root);
    this.#file = join(home, 'checks', `${digest(this.#directory).slice(0, 16)}.json`);
    this.#stored = storedIn(this.#file);
    this.#files = filesDigest(this.#directory);
    this.#options = optionsDigest(options);
    this.#conditions = optionsDigest({ ...options, checks: [] });
    this.#isTrusted = options.trust ?? false;
  }

  /** Returns the result of the same files with the same options and checks; null if there is none. */
  get same(): Outcome | null {
    // The containers of a trusted author can use files outside of the submission.
    if (this.#stored?.format !== FORMAT || this.#isTrusted) return null;
    const found = this.#stored.results.find(({ files, options }) => files === this.#files && options === this.#options);
    if (found?.report !== undefined) return { report: found.report };
    if (found?.trouble === undefined) return null;
    return { trouble: new KvctlError(found.trouble.code, found.trouble.message, found.trouble.detail) };
  }

  /** Stores a new result, and returns it with what is different from the one before. One that another run may change is not stored. */
  add(outcome: Outcome): Outcome {
    const before = this.#stored;
    const changes = 'report' in outcome ? this.#changesIn(outcome.report) : null;
    const compared = 'report' in outcome && changes !== null ? { report: { ...outcome.report, changes } } : outcome;
    // A newer kvctl keeps its results.
    if ((before?.format ?? 0) > FORMAT || mayChange(outcome, this.#beganMs)) return compared;
    const result = {
      files: this.#files,
      options: this.#options,
      ...('report' in compared ? compared : { trouble: storedError(compared.trouble) }),
    };
    const others = before?.format === FORMAT ? before.results.filter(({ options }) => options !== this.#options) : [];
    const results = [result, ...others].slice(0, MAX_RESULTS);
    const basis: Basis = { files: this.#files, options: this.#conditions, graded_at: new Date().toISOString() };
    const decided = 'report' in outcome ? decidedIn(outcome.report) : {};
    const file: StoredFile = {
      format: FORMAT,
      directory: this.#directory,
      graded_at: basis.graded_at,
      decided: { ...before?.decided, ...decided },
      decided_by: { ...before?.decided_by, ...Object.fromEntries(Object.keys(decided).map((id) => [id, basis])) },
      results,
      digest: digest(JSON.stringify(results)),
    };
    try {
      replaceFile(this.#file, `${JSON.stringify(file)}\n`);
    } catch (error) {
      // The result itself counts more than that a later run may use it.
      if (!(error instanceof KvctlError)) throw error;
    }
    return compared;
  }

  /** Returns what is different from the last verdicts of other files; null if there are none of these checks with the same options. */
  #changesIn({ checks }: GradeReport): Changes | null {
    const { decided = {}, decided_by: by = {} } = this.#stored ?? {};
    const isComparable = ({ files, options = this.#conditions }: Basis) => files !== this.#files && options === this.#conditions;
    const compared = checks.filter(({ id }) => by[id] !== undefined && isComparable(by[id]));
    const [since] = compared.flatMap(({ id }) => by[id]?.graded_at ?? []).sort();
    if (since === undefined) return null;
    const idsOf = (before: string, now: string) =>
      compared.flatMap(({ id, verdict }) => (decided[id] === before && verdict === now ? [id] : []));
    return { since, fixed: idsOf('fail', 'pass'), broken: idsOf('pass', 'fail') };
  }
}

/** Returns true for an outcome that may be another one next time, although nothing was changed. */
function mayChange(outcome: Outcome, beganMs: Ms): boolean {
  if ('report' in outcome) return outcome.report.checks.some(({ is_prevented: isPrevented = false }) => isPrevented);
  return isTemporary(outcome.trouble) || stillMsBetween(beganMs) > 0;
}

function storedError({ code, message, detail }: KvctlError): Trouble {
  return { code, message, detail };
}

function decidedIn({ checks }: GradeReport): Decided {
  return Object.fromEntries(checks.flatMap(({ id, verdict }) => (verdict === 'unknown' ? [] : [[id, verdict] as const])));
}

/** Returns null if there is no file, or none that this version understands. */
function storedIn(file: string): StoredFile | null {
  const found = parseJson(readText(file)) as Partial<StoredFile> | null | undefined;
  const { graded_at: gradedAt, decided, decided_by: by = {}, format = 0, directory = '', results = [] } = found ?? {};
  if (typeof gradedAt !== 'string' || typeof decided !== 'object' || decided === null) return null;
  const isWhole = found?.digest === digest(JSON.stringify(results));
  return { graded_at: gradedAt, decided, decided_by: by, format, directory, results: isWhole ? results : [] };
}

function optionsDigest({ checks, mapping, delay, durable, timeout, trust }: GradeOptions): string {
  const calls = mapping === undefined ? null : readText(mapping);
  return digest(
    JSON.stringify([
      readVersion(),
      commitOf(packageRoot),
      CHECKS_VERSION,
      checks.map(({ id }) => id),
      calls,
      delay,
      durable,
      timeout,
      trust,
    ]),
  );
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
