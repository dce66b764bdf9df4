import { spawnSync } from 'node:child_process';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { HardState } from '../../../../src/store/core/record.ts';
import { HardStateFile } from '../../../../src/store/node/store/hard-state.ts';
import { needs } from '../../../support/capabilities.ts';
import { makeTempDirectory } from './model.ts';

const STATE: HardState = {
  lineage: 'l-1',
  nodeId: 'n1',
  incarnation: 'i-1',
  members: [
    { id: 'n1', url: 'http://127.0.0.1:8000' },
    { id: 'n2', url: 'http://127.0.0.1:8001' },
  ],
  promisedEpoch: 3,
  promisedTo: 'n2',
  blank: false,
};

/** Returns a directory in which the state is saved. */
async function saved() {
  const directory = await makeTempDirectory();
  const file = new HardStateFile(directory);
  expect(await file.load()).toBeNull();
  await file.save(STATE);
  const path = join(directory, 'hard-state.json');
  return { directory, file, path, text: await readFile(path, 'utf8'), loadAgain: () => new HardStateFile(directory).load() };
}

test('what was saved last is loaded, also if saves are not waited for, or a crash left an unfinished one', async () => {
  const { directory, file, path, loadAgain } = await saved();
  await writeFile(`${path}.new`, '{"format":3,"line');
  expect(await loadAgain()).toEqual(STATE);
  await Promise.all(Array.from({ length: 20 }, (_, i) => file.save({ ...STATE, promisedEpoch: i, blank: true })));
  expect(await loadAgain()).toEqual({ ...STATE, promisedEpoch: 19, blank: true });
  expect(await readdir(directory)).toEqual(['hard-state.json']);
});

test.each([
  ['nothing', () => ''],
  ['half a file', (text: string) => text.slice(0, text.length / 2)],
  ['zeros', (text: string) => '\0'.repeat(text.length)],
  ['another format', (text: string) => text.replace('"format": 3', '"format": 1')],
  ['a missing field', (text: string) => text.replace(/"promisedTo": "n2",/, '')],
  ['a negative epoch', (text: string) => text.replace('"promisedEpoch": 3', '"promisedEpoch": -3')],
  ['an unknown field', (text: string) => text.replace('"format": 3', '"format": 3, "x": 1')],
  ['another promise', (text: string) => text.replace('"promisedTo": "n2"', '"promisedTo": "n3"')],
  ['another epoch', (text: string) => text.replace('"promisedEpoch": 3', '"promisedEpoch": 7')],
])('a file with %s is refused, never taken for a blank node (failure 9)', async (_, damage) => {
  const { file, path, text } = await saved();
  const damaged = damage(text);
  await writeFile(path, damaged);
  await expect(file.load()).rejects.toThrow(
    /^the data of this node are damaged: expected a hard state of format 3, got .+ \(.*hard-state\.json\)\. Stop the node, remove /,
  );
  expect(await readFile(path, 'utf8')).toBe(damaged);
});

test('a save that the disk refuses is rejected in words and does not hinder the next', async () => {
  const { file, path } = await saved();
  await mkdir(`${path}.new`);
  await expect(file.save(STATE)).rejects.toThrow(/^expected to write .*hard-state\.json, got ".*EISDIR/);
  expect(await file.load()).toEqual(STATE);
});

/** Uses up the file descriptors of its process, saves a state, and closes the files when the save is waiting. */
const CROWDED = `
import { closeSync, openSync } from 'node:fs';
import { HardStateFile } from ${JSON.stringify(new URL('../../../../src/store/node/store/hard-state.ts', import.meta.url).href)};
const [directory, state] = process.argv.slice(1);
const file = new HardStateFile(directory);
await file.load();
const open = [];
try {
  for (;;) open.push(openSync('/dev/null'));
} catch (error) {
  console.log(error.code);
}
const saved = file.save(JSON.parse(state));
setTimeout(() => open.forEach((each) => closeSync(each)), 100);
await saved;
console.log('saved');
`;

test('a save waits until the process may open files again, because the node would end otherwise', async (context) => {
  needs(context, 'ulimit');
  const directory = await makeTempDirectory();
  const limited = ['-c', 'ulimit -n 64 && exec "$@"', 'sh', process.execPath, '--input-type=module', '--eval', CROWDED];
  const { stdout, stderr } = spawnSync('sh', [...limited, directory, JSON.stringify(STATE)], { encoding: 'utf8' });
  expect(stdout, stderr).toBe('EMFILE\nsaved\n');
  expect(await new HardStateFile(directory).load()).toEqual(STATE);
});
