import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Queue } from '../../src/lib/queue.ts';

/** Entries come and go in bursts, so that the room before the front is freed. */
const bursts = fc.array(fc.record({ action: fc.constantFrom('push', 'shift'), times: fc.nat(1500) }), { maxLength: 12, size: 'max' });

test('a queue behaves like an array', async () => {
  await fc.assert(
    fc.property(bursts, (script) => {
      const queue = new Queue<number>();
      const array: number[] = [];
      let next = 0;
      for (const { action, times } of script) {
        for (let i = 0; i < times; i++) {
          if (action === 'push') {
            queue.push(next);
            array.push(next);
            next += 1;
          } else if (queue.shift() !== array.shift()) expect.fail('shift returned another entry');
        }
        expect([queue.size, queue.peek()]).toEqual([array.length, array[0]]);
        expect([...queue.values()]).toEqual(array);
      }
    }),
  );
});
