/** Separates the files that kvctl generated in a submission, for example by `kvctl bench .`, from those of its author. */
import { basename, dirname, join, relative } from 'node:path';
import { REPORT_FILE } from '../../../../bench/report/files.ts';
import { RUN_FILES } from '../../../../bench/run-folder/layout.ts';
import { parseJson } from '../../../../lib/text.ts';
import { filesIn, textsOf } from '../../labs/source-files.ts';

/** Paths are relative to the submission. */
export interface SubmittedFiles {
  readonly authored: readonly string[];
  /** The run folders. Other files that the author has put there are in `authored`. */
  readonly runs: readonly string[];
}

const RUN_NAMES: ReadonlySet<string> = new Set([...Object.values(RUN_FILES), REPORT_FILE, 'summary.md', 'summary.csv', 'requests.csv']);
const RUN_PATHS = /^(charts\/[^/]+\.(svg|png|vl\.json)|logs\/[^/]+\.log)$/;

export function submittedFiles(root: string): SubmittedFiles {
  const files = filesIn(root);
  const outcomes = files.filter((file) => basename(file) === RUN_FILES.outcome);
  const runs = textsOf(root, outcomes).flatMap(({ name, text }) => (isOutcome(parseJson(text)) ? [dirname(name)] : []));
  const isGenerated = (file: string): boolean =>
    runs.map((run) => relative(join(root, run), join(root, file))).some((path) => RUN_NAMES.has(path) || RUN_PATHS.test(path));
  return { authored: files.filter((file) => !isGenerated(file)), runs };
}

/** Every version of kvctl writes these members. */
function isOutcome(document: unknown): boolean {
  return typeof document === 'object' && document !== null && ['format', 'ending', 'command'].every((name) => name in document);
}
