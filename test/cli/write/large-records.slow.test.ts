import { execa } from 'execa';
import { expect, test } from 'vitest';

const READER = new URL('../../../src/cli/write/read-entries.ts', import.meta.url);

test.each([
  ['small objects', '{"key":"a","value":[', '{},', 45, '1]}', 'a line or a record is larger than'],
  ['small objects in many lines', '{"a":[', '{},\n', 200, '1]}', 'a line or a record is larger than'],
  ['a string', '{"key":"a","value":"', 'x', 250, '"}', 'a line or a record is larger than'],
  [
    'a quote that is not closed',
    'key,value\na,"',
    'key,value\n',
    264,
    '',
    'the row in line 2 has a quote that is not closed, or is larger than',
  ],
])('a record with %s is refused with a heap of 256 MB', async (_, start, repeated, mebibytes, end, message) => {
  const program = `import { EntryReader } from '${READER}';
    const [start, repeated, end] = ${JSON.stringify([start, repeated, end])};
    async function* input() {
      yield Buffer.from(start);
      for (let i = 0; i < ${16 * mebibytes}; i++) yield Buffer.from(repeated.repeat(65536 / repeated.length));
      yield Buffer.from(end);
    }
    await new EntryReader('-').read(input()).next().catch((error) => console.log(error.message));`;
  expect((await execa(process.execPath, ['--max-old-space-size=256', '-e', program])).stdout).toContain(message);
});
