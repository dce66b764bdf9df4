import { expect, test } from 'vitest';
import { Lockstep } from '../../../src/cluster/parity/lockstep-reader.ts';

async function* batches(count: number, silentAfter = Number.POSITIVE_INFINITY): AsyncGenerator<number> {
  for (let i = 0; i < count; i += 1) {
    if (i === silentAfter) await new Promise(() => {});
    yield i;
  }
}

test('a stream waits for a slower one, but not for one that is silent', async () => {
  const pace = new Lockstep();
  const read = [0, 0, 0];
  let farthest = 0;
  const count = (stream: number) => () => {
    read[stream] = (read[stream] ?? 0) + 1;
    farthest = Math.max(farthest, Math.abs((read[0] ?? 0) - (read[1] ?? 0)));
  };
  void pace.read(batches(50, 2), count(2));
  await Promise.all([pace.read(batches(50), count(0)), pace.read(batches(50), count(1))]);
  expect(read).toEqual([50, 50, 2]);
  expect(farthest).toBeLessThan(10);
});
