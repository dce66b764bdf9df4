/**
 * `npm run test:record [NAME…]`: runs each case on the releases for which it has no recording yet. It never runs today's build.
 * A name, such as `quick` or `long/redis`, selects the files whose names begin with it.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setup } from '../../support/run-directory.ts';
import { allCaseFiles, type Case, type CaseFile } from './cases.ts';
import { factsOfCase } from './facts.ts';
import { install } from './program.ts';
import { readRecordings, writeRecordings } from './recordings.ts';
import { type Observation, runCases } from './session.ts';

/** The whole output stays in the installed release, so that a change of facts.ts needs no new runs. */
async function observe(release: string, file: CaseFile, cases: readonly Case[]): Promise<[Case, Observation[]][]> {
  const root = install(release);
  mkdirSync(join(root, 'observed'), { recursive: true });
  const pathOf = ({ id }: Case): string => join(root, 'observed', `${id}.json`);
  const unseen = cases.filter((each) => !existsSync(pathOf(each)));
  for await (const [each, observations] of runCases(root, file, unseen)) writeFileSync(pathOf(each), JSON.stringify(observations));
  return cases.map((each) => [each, JSON.parse(readFileSync(pathOf(each), 'utf8'))]);
}

async function record(file: CaseFile): Promise<void> {
  const recordings = readRecordings(file);
  for (const release of file.releases) {
    const missing = file.cases.filter(({ id }) => !recordings.get(id)?.has(release));
    if (missing.length === 0) continue;
    console.log(`${file.name}: recording ${missing.length} of ${file.cases.length} cases on ${release}`);
    for (const [each, observations] of await observe(release, file, missing)) {
      const recording = recordings.get(each.id) ?? new Map();
      recordings.set(each.id, recording.set(release, factsOfCase(each, observations)));
    }
  }
  writeRecordings(file, recordings);
}

function filesNamed(start: string): CaseFile[] {
  const files = allCaseFiles().filter(({ name }) => name.startsWith(start));
  if (files.length === 0) throw new Error(`expected the name of a file of cases, such as quick/import, got "${start}"`);
  return files;
}

const names = process.argv.slice(2);
setup();
for (const file of names.length === 0 ? allCaseFiles() : names.flatMap(filesNamed)) await record(file);
