/** What `npm run build:page` puts around the script of the page. file.test.ts compares the script, too, which every change of a source changes. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makePage } from '../../../src/extensions/pages/build.ts';
import { PLAYGROUND_FILE } from '../../../src/extensions/pages/playground-file.ts';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { call } from '../../support/raw-http.ts';

const frameOf = (page: string) =>
  page.replace(/(?<=<script type="module">).*?(?=<\/script>)/s, '').replace(/(?<=script-src 'sha256-)[^']+/, '');

test('docs/playground.html has the title, the policy, the style, the lessons and the licences that the sources give it', async () => {
  expect(frameOf(await makePage())).toBe(frameOf(readFileSync(PLAYGROUND_FILE, 'utf8')));
});

test('`kvctl playground` writes the page as one file, but not over files of the user', async () => {
  using home = new Home();
  const file = join(home.path, 'lesson.html');
  const write = () => runHere(home, ['playground', '--out', file]);
  expect(await write()).toMatchObject({ exitCode: 0, stdout: `the playground is in ${file}: open it in a browser or share it\n` });
  expect(await write()).toMatchObject({ exitCode: 0 });
  expect(readFileSync(file, 'utf8')).toBe(readFileSync(PLAYGROUND_FILE, 'utf8'));
  writeFileSync(file, 'mine');
  expect(await write()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('which holds something else: choose another name') });
  expect(readFileSync(file, 'utf8')).toBe('mine');
});

test('`kvctl playground` serves the page, and nothing else, until Ctrl-C', async () => {
  using home = new Home();
  const [port, before] = [await freePorts(1), process.listeners('SIGINT')];
  const ended = runHere(home, ['playground', '--no-open', '--port', `${port}`]);
  await until('the page is served', () => call(port, { path: '/' }).then(Boolean, () => false));
  const answers = [await call(port, { path: '/' }), await call(port, { path: '/a' })];
  for (const listener of process.listeners('SIGINT')) if (!before.includes(listener)) listener('SIGINT');
  expect((await ended).stdout).toBe(`the playground is at http://127.0.0.1:${port}/\nCtrl-C ends it; a page that is open goes on\n`);
  const headers = { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-store' };
  expect(answers).toMatchObject([
    { status: 200, headers, text: readFileSync(PLAYGROUND_FILE, 'utf8') },
    { status: 404, text: '' },
  ]);
});
