/** Finds the folder that the user has named: by its path, by its name below `runs/`, or as `latest` (latest.ts). */
import { readlink, realpath, stat } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { z } from 'zod';
import { suggest } from '../../lib/suggested-command.ts';
import { canLink, LATEST } from './latest.ts';
import { RUN_FILES } from './layout.ts';
import { listResults } from './listing.ts';
import { hasMeasured, RUNS, readDocument, unreadableRunError } from './reader.ts';

const LATEST_PATH = join(RUNS, LATEST);

/** Returns the absolute path of the folder; undefined means the last run. A directory `latest` beside `runs/` goes first. Throws `io`. */
export async function findRun(text: string = LATEST_PATH): Promise<string> {
  const candidates = [text, join(RUNS, text)];
  for (const candidate of candidates) {
    const found = await stat(candidate).catch(() => null);
    if (found?.isDirectory()) return realpath(candidate);
    if (found !== null)
      throw unreadableRunError(candidate, `expected the directory of a run, got the file ${candidate}: name its directory`);
  }
  if (candidates.some((candidate) => resolve(candidate) === resolve(LATEST_PATH))) return realpath(await findLastRun());
  throw unreadableRunError(
    text,
    `expected the directory of a run, or a name below ${RUNS}/, got ${JSON.stringify(text)}: ${suggest('report --list')} lists them`,
  );
}

/** Returns false also if there is no last run, or if it cannot be read. */
export async function hasLastRunComparedTemporaryCluster(): Promise<boolean> {
  const schema = z.object({ target: z.enum(['local', 'compose']), parity: z.array(z.unknown()).min(1) });
  const summary = findRun(resolve(LATEST_PATH)).then((dir) => readDocument(dir, RUN_FILES.summary, schema));
  return (await summary.catch(() => null)) !== null;
}

/** Finds the last run although no link leads to it. Throws `io` unless that run is known, and has results. */
async function findLastRun(): Promise<string> {
  const names = (await listResults(resolve(RUNS))).runs.map(({ run }) => run);
  // A junction of Windows is absolute, so it breaks when the directory is moved.
  const linked = basename(await readlink(LATEST_PATH).catch(() => ''));
  if (names.includes(linked)) return join(RUNS, linked);
  for (const name of names) {
    if (!(await hasMeasured(join(RUNS, name)))) continue;
    if (name === names[0] && !(await canLink(RUNS))) return join(RUNS, name);
    const finding = `expected the last run at ${LATEST_PATH}, but that run has no results, or has not ended`;
    throw unreadableRunError(LATEST_PATH, `${finding}: the newest run with results is ${name}`);
  }
  const advice = `${suggest('bench')} and ${suggest('run')} keep theirs there, or name a folder`;
  throw unreadableRunError(LATEST_PATH, `expected the last run at ${LATEST_PATH}, got none: ${advice}`);
}
