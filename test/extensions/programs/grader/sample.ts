/** Changes copies of the sample in examples/lab. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { packageRoot } from '#entry';

export const SAMPLE = join(packageRoot, 'examples', 'lab');
export const STUDENTS_PAGE = readFileSync(join(packageRoot, 'docs', 'students.md'), 'utf8');

export function replaceIn(directory: string, file: string, before: string, after: string): void {
  const text = readFileSync(join(directory, file), 'utf8');
  expect(text).toContain(before);
  writeFileSync(join(directory, file), text.replace(before, after));
}

/** Changes the line that the page for students shows as a diff. */
export function correct(directory: string): void {
  const [, before = 'a diff in the page', after = ''] = /^```diff\n-(.*)\n\+(.*)\n```/m.exec(STUDENTS_PAGE) ?? [];
  replaceIn(directory, 'server.js', before, after);
}

/** Each container costs seconds. */
export function keepTwoFollowers(directory: string): void {
  replaceIn(directory, 'compose.yaml', ',http://f3:8080,http://f4:8080,http://f5:8080', '');
  replaceIn(directory, 'compose.yaml', 'WRITE_QUORUM: 3', 'WRITE_QUORUM: 2');
  replaceIn(directory, 'compose.yaml', '  f3: *follower\n  f4: *follower\n  f5: *follower\n', '');
}
