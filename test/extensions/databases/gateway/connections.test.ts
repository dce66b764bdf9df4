/** The queue of a control connection, in virtual time. */
import { expect, test } from 'vitest';
import { Connections } from '../../../../src/extensions/databases/engines/gateway/connections.ts';
import type { Ms } from '../../../../src/lib/units.ts';
import { VirtualTime } from '../sim/virtual-time.ts';

const ACCEPTED = 'accepted';
const REFUSED = 'no answer in time';

/** Returns the time, and a function that makes a call which takes the server this long. */
function openControlConnection() {
  const time = new VirtualTime();
  const open = async () => ({ isOpen: true });
  const connections = new Connections(1, 1, { openPooled: open, openControl: open, identify: async () => '', close: () => {} }, time);
  const call = (durationMs: Ms): Promise<string> =>
    connections.withControl(0, () => time.delay(durationMs).then(() => ACCEPTED)).catch(({ message }: Error) => message);
  return { time, call };
}

test.for([
  [500, 0, ACCEPTED],
  [50, 1_999, ACCEPTED],
  [49, 60_000, ACCEPTED],
  [50, 2_000, REFUSED],
] as const)('a call behind %i others, of which the oldest has waited %i ms: %s', async ([calls, ageMs, outcome]) => {
  const { time, call } = openControlConnection();
  void call(100_000);
  await time.run(time.delay(ageMs));
  for (let index = 1; index < calls; index++) void call(1);
  expect(await time.run(call(1))).toBe(outcome);
});

test('a call that has ended does not count for the age of the queue', async () => {
  const { time, call } = openControlConnection();
  const slow = call(3_000);
  await time.run(time.delay(2_500));
  for (let index = 1; index < 50; index++) void call(10);
  expect(await time.run(call(1))).toBe(REFUSED);
  await time.run(slow);
  expect(await time.run(Promise.all([call(1), call(1), call(1)]))).toEqual([ACCEPTED, ACCEPTED, ACCEPTED]);
});
