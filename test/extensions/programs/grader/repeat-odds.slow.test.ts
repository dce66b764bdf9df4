/** The scripts with which a student repeats a failure that single requests do not show, in a real shell. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { repeatRace, repeatTimes } from '../../../../src/extensions/programs/grader/report/reproduce.ts';
import { requestRow } from '../../../../src/extensions/programs/labs/api/exchange.ts';
import { LAB_1 } from '../../../../src/store/api/labs/lab-1.ts';
import { startStore, usual } from '../labs/small-store.ts';

/** Returns the lines that the script in these paragraphs prints. */
async function printedBy(paragraphs: readonly string[]): Promise<string[]> {
  const { stdout } = await promisify(execFile)('sh', ['-c', /```sh\n([\s\S]*?)```/.exec(paragraphs.join('\n'))?.[1] ?? '']);
  return stdout.trim().split('\n');
}

test('one script prints when each node has a write, and the other one prints the copies that differ', async () => {
  const [leader, empty] = [await startStore(usual), await startStore(usual)];
  const nodes = { mapping: LAB_1, leader: leader.url, followers: [leader.url], follower_names: ["f'1", 'f2'] };
  const row = requestRow(
    { node: '', method: 'POST', url: '', body: null, contentType: '', status: 200, answer: '', sentMs: 0, endMs: 1 },
    0,
  );
  const times = await printedBy(repeatTimes([row], nodes, ''));
  expect(times.map((line) => line.replace(/^\d+\.\d{3} s: /, '')).sort()).toEqual(["f'1 has it", 'the leader acknowledges it']);
  const copies = await printedBy(
    repeatRace([], { ...nodes, followers: [leader.url, empty.url] }, { writes: 1, gap_ms: 2, is_deleted: false }),
  );
  expect(copies).toEqual(Array(20).fill(expect.stringMatching(/^f2 has nothing, and the leader value1oftest\d+n\d+$/)));
});
