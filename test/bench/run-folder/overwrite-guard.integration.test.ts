/** What is written over when an option names a place. */
import { spawnSync } from 'node:child_process';
import { lchownSync, linkSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { page } from '../../../src/bench/report/formats/html.ts';
import { requireNoUserFilesReplaced, requireWritablePageFile, writePage } from '../../../src/bench/run-folder/overwrite-guard.ts';
import { readFileWithin } from '../../../src/io/incoming.ts';
import { makeHome } from '../../cluster/sandbox.ts';
import { needs } from '../../support/capabilities.ts';

/** The user id of `nobody`, as an example of another user. */
const NOBODY = 65_534;

let root: string;
beforeEach(() => {
  root = makeHome();
});

const there = (name: string) => join(root, name);
const put = (name: string, text: string) => writeFileSync(there(name), text);

describe('a page', () => {
  test('replaces a page of kvctl and an empty file, also behind a link, and nothing else', async () => {
    put('history', '{}');
    put('old.html', page('old', []));
    put('empty', '');
    symlinkSync('old.html', there('link'));
    for (const name of ['old.html', 'empty', 'link', 'new.html'])
      expect(() => requireWritablePageFile('--html', there(name), there('history'))).not.toThrow();
    put('notes.html', '<!doctype html><p>mine');
    expect(() => requireWritablePageFile('--html', there('notes.html'), there('history'))).toThrow(
      /^--html: expected a new file or a page that kvctl wrote/,
    );
    await writePage('--html', there('link'), 'new');
    expect([readFileSync(there('old.html'), 'utf8'), readdirSync(root).length]).toEqual(['new', 5]);
  });

  test('does not follow a link that another user could have put at the name of its draft', async () => {
    put('victim', 'mine');
    symlinkSync('victim', there(`.page.html.${process.pid}`));
    await writePage('--html', there('page.html'), 'new');
    expect([readFileSync(there('victim'), 'utf8'), readFileSync(there('page.html'), 'utf8')]).toEqual(['mine', 'new']);
  });

  test('replaces a link of another user, and not the page that it points to', async (context) => {
    needs(context, 'root');
    put('mine.html', page('mine', []));
    symlinkSync('mine.html', there('link'));
    lchownSync(there('link'), NOBODY, NOBODY);
    await writePage('--html', there('link'), 'new');
    expect([readFileSync(there('mine.html'), 'utf8'), readFileSync(there('link'), 'utf8')]).toEqual([page('mine', []), 'new']);
  });

  test('goes into a named pipe once a program reads it, and an interrupt ends the wait', async () => {
    expect(spawnSync('mkfifo', [there('pipe')]).status).toBe(0);
    const interrupt = new AbortController();
    const waiting = writePage('--out', there('pipe'), 'new', interrupt.signal);
    interrupt.abort();
    await expect(waiting).rejects.toMatchObject({ name: 'AbortError' });
    const text = 'long'.repeat(2 ** 18);
    const [content] = await Promise.all([readFileWithin(there('pipe'), 2 ** 20, 'a page'), writePage('--out', there('pipe'), text)]);
    expect(content.toString()).toBe(text);
  });

  test('does not replace what it is made of, by whatever name (failure 121)', () => {
    put('history', '');
    linkSync(there('history'), there('same'));
    for (const name of ['history', 'same']) {
      expect(() => requireWritablePageFile('--html', there(name), there('history'))).toThrow(
        /^--html: expected another file than the one that is read/,
      );
    }
  });
});

describe('a report', () => {
  test.each(['report.html', 'summary.csv', 'requests.csv', 'charts/latency.png', 'logs/n1.log'])(
    'does not touch the %s of another user',
    (file) => {
      for (const directory of ['charts', 'logs']) mkdirSync(there(directory));
      put('notes.txt', 'mine');
      expect(() => requireNoUserFilesReplaced(root)).not.toThrow();
      put(file, 'mine');
      expect(() => requireNoUserFilesReplaced(root)).toThrow(`whose ${join(file)} it would replace: choose another with --out DIR`);
    },
  );

  test('is drawn again over an older one', () => {
    put('report.html', page('old', []));
    put('summary.csv', 'quorum,requests,successes,fails,avg_latency_ms,verdict\n');
    put('summary.md', '# What a write quorum costs\n\nA write takes 5 ms.\n');
    expect(() => requireNoUserFilesReplaced(root)).not.toThrow();
    put('summary.md', 'My notes for the hand-in.\n');
    expect(() => requireNoUserFilesReplaced(root)).toThrow('whose summary.md it would replace');
    expect(() => requireNoUserFilesReplaced(there('none'))).not.toThrow();
  });
});
