/** What a release accepted gives the same result today. README.md describes the replay. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { allCaseFiles, caseFilesOf, TESTDATA } from '../../released/replay/cases.ts';
import { recordedFacts } from '../../released/replay/compare.ts';
import { readExceptions, unusedPartsOf } from '../../released/replay/exceptions.ts';
import { readRecordings } from '../../released/replay/recordings.ts';
import { replay } from '../../released/replay/replay.ts';

test('each case is recorded on its releases, and no recorded case is gone', () => {
  const filesIn = (directory: string): string[] => readdirSync(join(TESTDATA, directory), { recursive: true, encoding: 'utf8' }).sort();
  expect(filesIn('cases')).toEqual(filesIn('recordings'));
  for (const file of allCaseFiles()) {
    const recorded = new Set([...readRecordings(file)].flatMap(([id, each]) => [...each.keys()].map((release) => `${id} ${release}`)));
    const wanted = new Set(file.cases.flatMap(({ id }) => file.releases.map((release) => `${id} ${release}`)));
    expect([...wanted.difference(recorded)], `run \`npm run test:record ${file.name}\``).toEqual([]);
    expect([...recorded.difference(wanted)], `restore these cases of ${file.name}`).toEqual([]);
  }
});

test('each part of an exception covers a recorded fact', () => {
  const recorded = allCaseFiles().flatMap((file) => {
    const recordings = readRecordings(file);
    return file.cases.flatMap((each) => recordedFacts(file, each, recordings.get(each.id) ?? new Map()));
  });
  for (const exception of readExceptions()) expect.soft(unusedPartsOf(exception, recorded), exception.reason).toEqual([]);
});

test.concurrent.for(caseFilesOf('quick'))('the cases of $name give the results of the releases', { timeout: 900_000 }, async (file) => {
  expect((await replay(file)).join('\n')).toBe('');
});
