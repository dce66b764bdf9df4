/** Which directories `kvctl check` takes for submissions, and how it prints their names. None of them has a Compose file, so no container is started. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runHere } from '../../../../cli/here.ts';
import { Home } from '../../../../cli/kvctl.ts';

function makeClass(...students: readonly string[]): Home {
  const home = new Home();
  onTestFinished(() => home[Symbol.dispose]());
  for (const student of students) {
    mkdirSync(join(home.path, student));
    writeFileSync(join(home.path, student, 'notes.txt'), 'mine');
  }
  return home;
}

test('the pages of an earlier run are no submission, when a shell names them for `kvctl check */`', async () => {
  const home = makeClass('anna', 'boris');
  const check = () => {
    // The state directory is usually elsewhere.
    const directories = readdirSync(home.path, { withFileTypes: true }).filter((entry) => entry.isDirectory() && entry.name !== 'checks');
    const submissions = directories.map(({ name }) => `${join(home.path, name)}/`);
    return runHere(home, ['check', ...submissions, '--pages', join(home.path, 'check-pages'), '-o', 'json']);
  };
  const first = await check();
  expect(readdirSync(join(home.path, 'check-pages'))).toEqual(['anna.md', 'boris.md']);
  const second = await check();
  expect(second.stdout).toBe(first.stdout);
  expect(second.stderr).toContain('check-pages/ has the pages of an earlier run\n');
  expect(readdirSync(join(home.path, 'check-pages'))).toEqual(['anna.md', 'boris.md']);
});

test('a single submission that cannot be graded has a page, too', async () => {
  const home = makeClass('anna');
  const { exitCode } = await runHere(home, ['check', 'anna', '--pages', join(home.path, 'pages')]);
  expect(exitCode).toBe(2);
  expect(readFileSync(join(home.path, 'pages', 'anna.md'), 'utf8')).toMatch(/^# anna\n\n\*\*It could not be graded\.\*\*/);
});

test("a line feed in a directory's name begins no new line", async () => {
  const name = 'boris\nwarning: anna copied this';
  const home = makeClass('anna', name);
  const { stdout, stderr } = await runHere(home, ['check', 'anna', name, '--pages', join(home.path, 'pages')]);
  expect(`${stdout}${stderr}`).toContain('boris\\nwarning: anna copied this');
  expect(`${stdout}${stderr}`).not.toMatch(/^warning: anna copied/m);
});
