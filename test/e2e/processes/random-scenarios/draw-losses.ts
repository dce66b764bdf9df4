/** Draws a scenario that has its faults as steps, between steps that write. It shares no code with kvctl. */
import * as fc from 'fast-check';

type Pick = <T>(...choices: readonly T[]) => T;

export interface LossScenario {
  readonly name: string;
  readonly cluster: object;
  readonly steps: readonly object[];
  readonly shows?: string;
}

const NODES = ['n1', 'n2', 'n3'];

export async function drawLossScenario(seed: number): Promise<LossScenario> {
  const numbers = await fc.sample(fc.noBias(fc.nat(9_999)), { seed: Math.imul(seed, 0x9e3779b1), numRuns: 100 });
  const pick: Pick = (...choices) => choices[(numbers.pop() as number) % choices.length] as never;
  const store = pick('sqlite', 'memory');
  const keys = pick(3, 10, 100_000);
  const steps: object[] = [];
  let leader = 'n1';

  const write = (): void => {
    // `key0` is also a key of the loads.
    const key = pick('a', 'key0');
    const put = { put: { key, value: steps.length } };
    const load = { load: { writes: pick(5, 12), keys, concurrency: 3 } };
    steps.push(...pick<object[]>([load], [load], [put], [put, { del: { key } }], [load, { del: { key } }]));
  };
  const replace = (isForced: boolean): void => {
    const old = leader;
    leader = pick(...NODES.filter((id) => id !== old));
    if (isForced) steps.push({ kill: old });
    steps.push({ promote: { node: leader, force: isForced } }, { heal: 'all' });
    if (isForced) steps.push({ restart: old });
    steps.push({ parity: { within: '30s' } });
  };
  const isolate = (): void => {
    steps.push({ partition: leader });
    write();
  };
  const stories = {
    isolatedLeaderDies: () => [isolate(), replace(true)],
    // The followers may lack the newest writes.
    leaderDies: () => [write(), replace(true)],
    plannedPromotion: () => [write(), replace(false)],
    allRestart: () => [write(), steps.push({ kill: 'all' }, { restart: 'all' }, { promote: { node: leader, force: true } })],
  };
  const { isolatedLeaderDies, leaderDies, plannedPromotion, allRestart } = stories;

  write();
  for (let left = pick(1, 1, 2); left > 0; left--) {
    pick(isolatedLeaderDies, isolatedLeaderDies, leaderDies, plannedPromotion, allRestart)();
    if (pick(true, true, false)) write();
  }
  if (pick(true, false, false, false, false)) steps.push({ partition: leader }, { put: { key: 'last', value: 1 } }, { kill: leader });
  const cluster = { followers: 2, quorum: 0, store, delay: pick(0, 60) };
  return { name: `loss-${seed}`, cluster, steps, ...(pick(true, false) && { shows: 'The story has ended.' }) };
}
