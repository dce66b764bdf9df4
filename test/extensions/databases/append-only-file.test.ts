import { expect, test } from 'vitest';
import { type AppendOnlyFile, addSections, compareFiles, type Section } from '../../../src/extensions/databases/redis/append-only-file.ts';

const MARK = (epoch: number, serial: number): string[] => ['SET', 'kvctl:mark', `${epoch} ${serial}`];
const END_OF_MARK = ['DEL', 'kvctl:mark'];
const WRITE = ['INCR', 'a'];

function fileOf(...commands: string[][]): string {
  return commands.map((words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`).join('');
}

function sectionsOf(file: string): Section[] {
  const sections: Section[] = [];
  addSections(sections, Buffer.from(file), new Set(['set', 'incr', 'del']));
  return sections;
}

function logOf(commands: string[][], snapshotAt: number): AppendOnlyFile {
  return { snapshotAt, sections: sectionsOf(fileOf(...commands)), isBlank: snapshotAt === 0 && commands.length === 0 };
}

test('a value that looks like a mark is one command, and the commands that a server adds by itself are none', () => {
  const file = fileOf(WRITE, MARK(1, 5), ['SELECT', '0'], ['multi'], ['SET', 'b', fileOf(MARK(9, 9))], ['PfCount', 'c'], ['exec']);
  expect(sectionsOf(file)).toEqual([{ epoch: 1, serial: 5, writes: 1 }]);
});

test('timestamps are no writes, and hide none', () => {
  const file = `#TS:1\r\n${fileOf(MARK(1, 5))}#TS:2\r\n${fileOf(WRITE)}#TS`;
  expect(sectionsOf(file)).toEqual([{ epoch: 1, serial: 5, writes: 1 }]);
});

test('a file that is cut at any byte has only its complete commands', () => {
  const [start, last] = [fileOf(MARK(1, 5), WRITE), fileOf(WRITE)];
  for (let length = 0; length < last.length; length += 1) expect(sectionsOf(start + last.slice(0, length))[0]?.writes, `${length}`).toBe(1);
});

test.each([
  ['the same writes', [MARK(1, 2), WRITE], [MARK(1, 1), WRITE, MARK(1, 2), WRITE], 'contained'],
  ['only a further mark', [MARK(1, 1), WRITE, MARK(1, 2), END_OF_MARK], [MARK(1, 1), WRITE], 'contained'],
  ['a write before a further mark', [MARK(1, 1), WRITE, MARK(1, 2), END_OF_MARK], [MARK(1, 1)], 'ahead'],
  ['a delete of the mark and another key', [MARK(1, 1), [...END_OF_MARK, 'a']], [MARK(1, 1)], 'ahead'],
  ['one more of the same write', [MARK(1, 2), WRITE, WRITE], [MARK(1, 2), WRITE], 'ahead'],
  ['a write that the primary had lost when it went on', [MARK(1, 2), WRITE], [MARK(1, 2), MARK(1, 3), WRITE, WRITE], 'ahead'],
  ['a mark that the primary has lost', [MARK(1, 2)], [MARK(1, 1), WRITE, MARK(1, 3)], 'ahead'],
  ['a write that a promotion gave up', [MARK(1, 2), WRITE], [MARK(1, 2), MARK(2, 3)], 'replaced'],
  ['a mark, and a primary with an emptied log', [MARK(1, 2)], [], 'ahead'],
  ['no mark, and a primary with an emptied log', [WRITE], [], 'ahead'],
  ['no mark, as the primary', [WRITE], [WRITE], 'unknown'],
  ['no mark', [WRITE], [MARK(1, 1)], 'unknown'],
])('a replica with %s', (_, replica, primary, standing) => {
  expect(compareFiles(logOf(replica, 0), logOf(primary, 0))).toBe(standing);
});

test.each([[[]], [[MARK(1, 9)]]])('only a later snapshot explains why a primary with the log %j lacks a mark', (primary) => {
  const replica = logOf([MARK(1, 5), WRITE], 0);
  expect(compareFiles(replica, logOf(primary, 6))).toBe('unknown');
  expect(compareFiles(replica, logOf(primary, 4))).toBe('ahead');
});
