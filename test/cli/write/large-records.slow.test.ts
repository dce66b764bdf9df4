import { execa } from 'execa';
import { expect, test } from 'vitest';

const READER = new URL('../../../src/cli/write/read-entries.ts', import.meta.url);

test.each([
  ['small objects', '{"key":"a","value":[', '{},', 45, '1]}', 'MiB of memory'],
  ['small objects in many lines', '{"a":[', '{},\n', 200, '1]}', 'MiB of memory'],
  ['a string that no cluster accepts', '{"key":"a","value":"', 'x', 70, '"}', 'more than 64 MiB'],
  ['a string near the limit of a line', '{"key":"a","value":"', 'x', 250, '"}', 'MiB of memory'],
  ['small objects in a cell', 'key,value\na,"[', '{},', 30, '1]"', 'MiB of memory'],
  ['a quote that is not closed', 'key,value\na,"', 'key,value\n', 264, '', 'the quote in line 2 is not closed'],
])('a record with %s is refused with a heap of 512 MB', async (_, start, repeated, mebibytes, end, message) => {
  const program = `import { EntryReader } from '${READER}';
    const [start, repeated, end] = ${JSON.stringify([start, repeated, end])};
    async function* input() {
      yield Buffer.from(start);
      for (let i = 0; i < ${16 * mebibytes}; i++) yield Buffer.from(repeated.repeat(65536 / repeated.length));
      yield Buffer.from(end);
    }
    await new EntryReader('-').read(input()).next().catch((error) => console.log(error.message));`;
  expect((await execa(process.execPath, ['--max-old-space-size=512', '-e', program])).stdout).toContain(message);
});

test('the estimate does not refuse a record that fits into a heap of the usual size', async () => {
  const program = `import { requireRoomForJson } from '${new URL('memory.ts', READER)}';
    requireRoomForJson('[],'.repeat(22_000_000));`;
  expect((await execa(process.execPath, ['--max-old-space-size=2048', '-e', program])).exitCode).toBe(0);
});
