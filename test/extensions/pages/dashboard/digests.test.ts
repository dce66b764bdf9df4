import { expect, test } from 'vitest';
import { Digests } from '../../../../src/extensions/pages/dashboard/digests.ts';

/** Polls a leader and a follower once a second. Reading a node takes half a second. Returns the readings of each, and what was shown. */
async function watch(seconds: number, stateAt: (second: number, id: string) => { readonly head: number; readonly digest: string }) {
  let nowMs = 0;
  const digests = new Digests(() => nowMs);
  const readings: Record<string, number> = { n1: 0, n2: 0 };
  const shown: (boolean | null)[] = [];
  for (let second = 0; second < seconds; second += 1) {
    nowMs = 1_000 * second;
    const sources = ['n1', 'n2'].map((id) => {
      const { head, digest } = stateAt(second, id);
      const read = async () => {
        readings[id] = (readings[id] ?? 0) + 1;
        return { node: id, lineage: null, epoch: 1, head: `1.${head}`, watermark: `1.${head}`, count: 1, digest };
      };
      return { id, position: `${head}`, read };
    });
    const reading = digests.update(sources, 'n1');
    nowMs += 500;
    await reading;
    const isEqual = digests.isEqual('n2', 'n1');
    if (isEqual !== shown.at(-1)) shown.push(isEqual);
  }
  return { ...readings, shown };
}

test('idle nodes are read once', async () => {
  expect(await watch(100, () => ({ head: 1, digest: 'a' }))).toEqual({ n1: 1, n2: 1, shown: [true] });
});

test('under writes, a node is read for a tenth of the time', async () => {
  expect(await watch(100, (second) => ({ head: second, digest: `${second}` }))).toMatchObject({ n1: 20, n2: 20 });
});

test('an old reading says nothing after a write', async () => {
  const stateAt = (second: number) => (second === 0 ? { head: 1, digest: 'a' } : { head: 2, digest: 'b' });
  expect(await watch(100, stateAt)).toEqual({ n1: 2, n2: 2, shown: [true, null, true] });
});

test('a difference is shown when it was read twice, until it is repaired', async () => {
  const { shown } = await watch(100, (second, id) => ({ head: 1, digest: id === 'n2' && second < 50 ? 'wrong' : 'a' }));
  expect(shown).toEqual([null, false, true]);
});

test('the writes of an application between two readings are not shown as a difference', async () => {
  expect((await watch(100, (second, id) => ({ head: 1, digest: `${id} ${second}` }))).shown).toEqual([null]);
});
