import { expect, test } from 'vitest';
import { addSections, compareSections, type Section } from '../../src/databases/redis/append-only-file.ts';

const MARK = (epoch: number, serial: number): string[] => ['SET', 'kvctl:mark', `${epoch} ${serial}`];
const WRITE = ['INCR', 'a'];

function fileOf(...commands: string[][]): string {
  return commands.map((words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`).join('');
}

function sectionsOf(file: string): Section[] {
  const sections: Section[] = [];
  addSections(sections, Buffer.from(file));
  return sections;
}

test('a value that looks like a mark is one command, and the commands that a server adds by itself are none', () => {
  const file = fileOf(WRITE, MARK(1, 5), ['SELECT', '0'], ['multi'], ['SET', 'b', fileOf(MARK(9, 9))], ['exec']);
  expect(sectionsOf(file)).toEqual([{ epoch: 1, serial: 5, commands: 1 }]);
});

test('a file that is cut at any byte has only its complete commands', () => {
  const [start, last] = [fileOf(MARK(1, 5), WRITE), fileOf(WRITE)];
  for (let length = 0; length < last.length; length += 1)
    expect(sectionsOf(start + last.slice(0, length))[0]?.commands, `${length}`).toBe(1);
});

test.each([
  ['the same writes', [MARK(1, 2), WRITE], [MARK(1, 1), WRITE, MARK(1, 2), WRITE], 'contained'],
  ['one more of the same write', [MARK(1, 2), WRITE, WRITE], [MARK(1, 2), WRITE], 'ahead'],
  ['a write that the primary had lost when it went on', [MARK(1, 2), WRITE], [MARK(1, 2), MARK(1, 3), WRITE, WRITE], 'ahead'],
  ['a mark that the primary has lost', [MARK(1, 2)], [MARK(1, 1), WRITE, MARK(1, 3)], 'ahead'],
  ['a write that a promotion gave up', [MARK(1, 2), WRITE], [MARK(1, 2), MARK(2, 3)], 'replaced'],
  ['a mark from before the primary rewrote its log', [MARK(1, 2), WRITE], [MARK(1, 3)], 'unknown'],
  ['no mark', [WRITE], [MARK(1, 1)], 'unknown'],
])('a replica with %s', (_, replica, primary, standing) => {
  expect(compareSections(sectionsOf(fileOf(...replica)), sectionsOf(fileOf(...primary)))).toBe(standing);
});
