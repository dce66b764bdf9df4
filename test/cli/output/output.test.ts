import { Writable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { tableOf } from '../../../src/bench/report/tables/table.ts';
import type { Format } from '../../../src/cli/options/parsers.ts';
import { Output } from '../../../src/cli/output/output.ts';
import type { ColorMode } from '../../../src/cli/output/terminal.ts';
import { KvctlError } from '../../../src/lib/errors.ts';

interface Terminal {
  readonly format?: Format;
  readonly color?: ColorMode;
  readonly isTty?: boolean;
  readonly columns?: number;
  readonly env?: NodeJS.ProcessEnv;
}

/** Returns an Output with streams that record what is written to them. */
function outputOn({ format = 'table', color = 'auto', isTty = false, columns, env = {} }: Terminal = {}) {
  const written = { stdout: '', stderr: '' };
  const stream = (name: 'stdout' | 'stderr') => {
    const write = (chunk: Buffer, _encoding: string, done: () => void) => {
      written[name] += chunk.toString();
      done();
    };
    return Object.assign(new Writable({ write }), { isTTY: isTty, columns }) as unknown as NodeJS.WriteStream & { fd: 1 };
  };
  const out = new Output({ format, color, isQuiet: false }, { stdout: stream('stdout'), stderr: stream('stderr') as never, env });
  return { out, written };
}

const parity = {
  table: () => 'two rows',
  json: { parity: [{ node: 'n2' }] },
  rows: [
    { node: 'n2', status: 'match', missing: 0, keys: [] },
    { node: 'n3', status: 'lag', missing: 2, keys: ['a,"b"', 'c|d'] },
  ],
};

test('a table of a report loses its minor columns, and is split if the essential ones have no room', () => {
  const columns = [
    { heading: 'load', value: () => 'crash' },
    { heading: 'median', priority: 'low', value: () => '3' },
    ...['writes that failed', 'writes that were lost', 'reads that were stale'].map((heading) => ({ heading, value: () => '1' })),
  ] as const;
  const headingsAt = (width: number): string[] =>
    outputOn({ isTty: true, color: 'never', columns: width })
      .out.reportTable(tableOf(columns, [null]))
      .split('\n')
      .filter((line) => line.startsWith('load'));
  expect(headingsAt(75)).toEqual(['load   writes that failed  writes that were lost  reads that were stale']);
  expect(headingsAt(60)).toEqual(['load   writes that failed  writes that were lost', 'load   reads that were stale']);
});

test('a result keeps stored text in a file of CSV, and shows it in Markdown', () => {
  const rows = [
    { key: '=1+1', value: 'a\r\tb\u001b[2J' },
    { key: '![](http://x/y) __init__ &amp;', value: 'two\nlines' },
  ];
  const written = (format: Format, more: object = {}, isTty = false) => {
    const output = outputOn({ format, isTty });
    output.out.result({ table: () => '', json: {}, rows, content: 'data', ...more });
    return output.written.stdout;
  };
  expect(written('csv')).toBe('key,value\n=1+1,"a\r\tb\u001b[2J"\n![](http://x/y) __init__ &amp;,"two\nlines"\n');
  expect(written('csv', {}, true)).toContain('=1+1,"a\\r\tb\\u001b[2J"');
  expect(written('csv', { isForSpreadsheets: true })).toContain("\n'=1+1,");
  expect(written('md')).toBe(
    '| key | value |\n| --- | --- |\n| =1+1 | a\\r\\tb\\u001b\\[2J |\n| !\\[\\](http\\://x/y) \\_\\_init\\_\\_ \\&amp; | two<br>lines |\n',
  );
});

describe('a line that is too long for the terminal', () => {
  /** Returns the printed lines. They do not depend on whether npm started the tests. */
  function shown(text: string, isTty = true): string[] {
    const { out, written } = outputOn({ isTty, columns: 60 });
    out.note(text);
    return written.stderr.trimEnd().split('\n');
  }

  test('is broken between words and goes on below its second column, but no command that can be copied is broken', () => {
    expect(shown(`ok    ports: ${'taken '.repeat(9)}`)).toEqual([`ok    ports: ${'taken '.repeat(8).trimEnd()}`, '      taken']);
    expect(shown(`         ${'slow '.repeat(11)}`)).toEqual([`         ${'slow '.repeat(10).trimEnd()}`, '         slow']);
    expect(shown('the leader is stopped, so writes fail: `kvctl restart n1,n2,n3` starts it')).toEqual([
      'the leader is stopped, so writes fail:',
      '`kvctl restart n1,n2,n3` starts it',
    ]);
    const command = `  kvctl status --leader http://127.0.0.1:8000 --name ${'x'.repeat(40)}`;
    expect(shown(command)).toEqual([command]);
  });

  test.each(['node bin/kvctl', 'docker compose', 'docker-compose'])('is not broken within a command of `%s`', (program) => {
    expect(shown(`the leader is stopped, so writes fail: \`${program} restart n1\``)[1]).toBe(`\`${program} restart n1\``);
  });

  test('is not broken if it is a command in a clone', () => {
    expect(shown(`  node bin/kvctl put key ${'x'.repeat(50)}`)).toHaveLength(1);
  });

  test('is unchanged in a pipe, and if it is a stored value', () => {
    const text = 'more and more `kvctl status` '.repeat(9).trimEnd();
    expect(shown(text, false)).toEqual([text]);
    const { out, written } = outputOn({ isTty: true, columns: 60 });
    out.result({ table: () => text, json: {}, content: 'data' });
    expect(written.stdout).toBe(`${text}\n`);
  });
});

const error = new KvctlError('key_not_found', 'no such key', { key: 'a' });

test('a failure after the result leaves the one document that was printed', () => {
  const { out, written } = outputOn({ format: 'json' });
  out.result(parity);
  const { stdout } = written;
  out.failure(error);
  expect(written.stdout).toBe(stdout);
});

test('a table shows control characters instead of obeying them, and keeps colours and wide characters in line', () => {
  const { out, written } = outputOn({ color: 'always' });
  const rows = [
    ['a\nb\u001b[2J\u009b', 1],
    ['日本', 2],
    [out.paint('red', 'red'), 3],
    [out.paint('red', '👍 é'), 4],
  ];
  out.result({ table: () => out.table(['key', 'x'], rows), json: {} });
  const text = written.stdout;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: it is what colours are made of
  expect(text.replace(/\u001b\[\d+m/g, '')).toBe(
    'key                  x\na\\nb\\u001b[2J\\u009b  1\n日本                 2\nred                  3\n👍 é                 4\n',
  );
  expect(text).toContain('\u001b[31mred\u001b[39m');
});

test.each<[string, Terminal, boolean]>([
  ['is on for a terminal', { isTty: true }, true],
  ['is off for a pipe', {}, false],
  ['is off for a dumb terminal', { isTty: true, env: { TERM: 'dumb' } }, false],
  ['is off with NO_COLOR', { isTty: true, env: { NO_COLOR: '1' } }, false],
  ['ignores an empty NO_COLOR', { isTty: true, env: { NO_COLOR: '' } }, true],
  ['is on with FORCE_COLOR in a pipe', { env: { FORCE_COLOR: '1' } }, true],
  ['is off with FORCE_COLOR=0 on a terminal', { isTty: true, env: { FORCE_COLOR: '0' } }, false],
  ['obeys --color never before all', { isTty: true, color: 'never', env: { FORCE_COLOR: '1' } }, false],
  ['obeys --color always before all', { color: 'always', env: { NO_COLOR: '1' } }, true],
])('colour %s', (_name, terminal, isOn) => {
  const { out, written } = outputOn(terminal);
  out.result({ table: () => out.paint('red', 'x'), json: {} });
  expect(written.stdout).toBe(isOn ? '\u001b[31mx\u001b[39m\n' : 'x\n');
});
