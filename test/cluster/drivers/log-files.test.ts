import { appendFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { LogView } from '../../../src/cluster/drivers/driver.ts';
import { followLogs, tailLog } from '../../../src/cluster/drivers/log-files.ts';
import { type LogLine, mergeLogLines, ndjsonLogLine, parseLogLine, renderLogLine } from '../../../src/cluster/drivers/log-lines.ts';
import { followInOrder } from '../../../src/cluster/drivers/log-order.ts';
import { makeHome, until } from '../sandbox.ts';

const at = (time: number, msg: string, more: object = {}) =>
  JSON.stringify({ level: 30, time, pid: 1, hostname: 'h', node: 'n1', ...more, msg });

test('a line is rendered as time, node, level, message and fields, and one that is not JSON keeps its words', () => {
  const time = new Date(2025, 0, 1, 21, 4, 5, 67).getTime();
  const line = parseLogLine('n1', at(time, 'link up', { level: 60, peer: 'n2', after_ms: 12, why: 'two words', list: [1] }));
  expect(renderLogLine(line)).toBe('21:04:05.067 n1 fatal link up peer=n2 after_ms=12 why="two words" list=[1]');
  expect(JSON.parse(ndjsonLogLine(parseLogLine('n1', '{ not json')))).toEqual({ node: 'n1', msg: '{ not json' });
});

test('the tail of a log leaves out the lines before an earlier size, unless the file has shrunk since', () => {
  const source = { id: 'n1', log: join(makeHome(), 'n1') };
  writeFileSync(source.log, 'of an earlier start\n');
  const { size } = tailLog(source, 0);
  appendFileSync(source.log, 'new\n');
  expect(tailLog(source, 20, size).lines.map(({ text }) => text)).toEqual(['new']);
  writeFileSync(source.log, 'anew\n');
  expect(tailLog(source, 20, size).lines.map(({ text }) => text)).toEqual(['anew']);
});

test('logs are merged by time, and a stack trace stays with its error', () => {
  const lines = (node: string, ...texts: string[]) => texts.map((text) => parseLogLine(node, text));
  const merged = mergeLogLines([
    lines('n1', at(10, 'a'), 'Error: x', '    at y', at(40, 'd')),
    lines('n2', 'first words', at(20, 'b'), at(30, 'c')),
  ]);
  const shown = merged.map(({ text }) => (text.startsWith('{') ? JSON.parse(text).msg : text));
  expect(shown.join('|')).toBe('first words|a|Error: x|    at y|b|c|d');
});

test('followed logs are shown by time, and the steps of a write within one millisecond in their order', async () => {
  const home = makeHome();
  const sources = ['n1', 'n2'].map((id) => ({ id, log: join(home, id) }));
  writeFileSync(join(home, 'n1'), `${at(10, 'sent')}\n${at(10, 'confirmed')}\n${at(30, 'last')}\n`);
  writeFileSync(join(home, 'n2'), `${at(5, 'first')}\n${at(10, 'stored')}\n`);
  const view: LogView = { tails: [], follow: (onLines, signal) => followLogs(sources, new Map(), onLines, signal) };
  const seen: LogLine[] = [];
  const stop = new AbortController();
  const following = followInOrder(view, (lines) => void seen.push(...lines), stop.signal);
  await until('all lines are seen', () => seen.length === 5);
  stop.abort();
  await following;
  expect(seen.map(({ text }) => JSON.parse(text).msg)).toEqual(['first', 'sent', 'stored', 'confirmed', 'last']);
});

describe('the end of a log', () => {
  test('is its last lines, however long they are, and nothing of a file that is not there', () => {
    const log = join(makeHome(), 'n1.log');
    expect(tailLog({ id: 'n1', log }, 3)).toEqual({ lines: [], size: 0 });
    const long = 'ä'.repeat(100_000);
    writeFileSync(log, `1\n2\n${long}\n4\n`);
    expect(tailLog({ id: 'n1', log }, 3).lines.map(({ text }) => text)).toEqual(['2', long, '4']);
    expect(tailLog({ id: 'n1', log }, 9).lines).toHaveLength(4);
    expect(tailLog({ id: 'n1', log }, 0).lines).toEqual([]);
    appendFileSync(log, 'unfinished');
    expect(tailLog({ id: 'n1', log }, 1).lines.map(({ text }) => text)).toEqual(['unfinished']);
  });

  test('is followed by whole lines only, also after the file began again, until the signal', async () => {
    const home = makeHome();
    const source = { id: 'n1', log: join(home, 'n1.log') };
    writeFileSync(source.log, 'old\n');
    const seen: string[] = [];
    const stop = new AbortController();
    const collect = (lines: LogLine[]) => void seen.push(...lines.map(({ text }) => text));
    const following = followLogs([source], new Map([['n1', 4]]), collect, stop.signal);
    const half = Buffer.from('ä\n');
    appendFileSync(source.log, Buffer.concat([Buffer.from('new\n'), half.subarray(0, 1)]));
    await until('the first line is seen', () => seen.length === 1);
    appendFileSync(source.log, half.subarray(1));
    await until('the second line is seen', () => seen.length === 2);
    truncateSync(source.log);
    appendFileSync(source.log, 'a\n');
    await until('the new file is read', () => seen.length === 3);
    stop.abort();
    await following;
    expect(seen).toEqual(['new', 'ä', 'a']);
  });

  test('the unfinished line of a file that was truncated does not begin its next line', async () => {
    const source = { id: 'n1', log: join(makeHome(), 'n1.log') };
    writeFileSync(source.log, 'whole\nunfinished');
    const seen: string[] = [];
    const stop = new AbortController();
    const following = followLogs([source], new Map(), (lines) => seen.push(...lines.map(({ text }) => text)), stop.signal);
    await until('the whole line is read', () => seen.length === 1);
    writeFileSync(source.log, 'next\n');
    await until('the new file is read', () => seen.length === 2);
    stop.abort();
    await following;
    expect(seen).toEqual(['whole', 'next']);
  });
});
