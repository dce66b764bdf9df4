/** Draws a scenario that has its faults as steps between steps that write, and in the rows of a sweep. It shares no code with kvctl. */
import * as fc from 'fast-check';

type Pick = <T>(...choices: readonly T[]) => T;

export interface LossScenario {
  readonly name: string;
  readonly cluster: object;
  readonly steps: readonly object[];
  readonly shows?: string;
  readonly accept_inconclusive: true;
}

const NODES = ['n1', 'n2', 'n3'];

/** @param hasSweep true if one of its stories is a sweep */
export async function drawLossScenario(seed: number, store: string, hasSweep: boolean): Promise<LossScenario> {
  const numbers = await fc.sample(fc.noBias(fc.nat(9_999)), { seed: Math.imul(seed, 0x9e3779b1), numRuns: 100 });
  const pick: Pick = (...choices) => choices[(numbers.pop() as number) % choices.length] as never;
  const isOwnStore = store === 'sqlite' || store === 'memory';
  // etcd acknowledges no write without a majority, and elects its leader.
  const isEtcd = store === 'etcd';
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
  /** Returns the actions, and the steps that bring the old leader back. */
  const replacement = (isForced: boolean): [actions: object[], repair: object[]] => {
    const old = leader;
    leader = pick(...NODES.filter((id) => id !== old));
    const promote = { promote: { node: leader, force: isForced && !isEtcd } };
    // A promotion stops the old primary of PostgreSQL.
    const restart = isForced || store === 'postgres' ? [{ restart: old }] : [];
    return [isForced ? [{ kill: old }, promote] : [promote], [{ heal: 'all' }, ...restart, { parity: { within: '60s' } }]];
  };
  const replace = (isForced: boolean): void => void steps.push(...replacement(isForced).flat());
  const isolate = (): void => {
    if (!isEtcd) steps.push({ partition: leader });
    write();
  };
  const sweep = (): void => {
    const fault = pick('isolate', 'kill', 'promote', isOwnStore ? 'restart' : 'kill');
    const cut = fault === 'isolate' && !isEtcd ? [{ at: '200ms', partition: leader }] : [];
    const [actions, repair] = fault === 'restart' ? [[{ restart: 'all' }], []] : replacement(fault !== 'promote');
    const during = [...cut, ...actions.map((action, index) => ({ at: `${500 + 300 * index}ms`, ...action }))];
    const load = { rate: 20, duration: '2s', keys: pick(10, 100_000, 100_000) };
    steps.push({ sweep: isEtcd ? { value_bytes: [16, 32] } : { quorum: pick([0, 1], [1, 0]) }, load, during }, ...repair);
    if (fault === 'restart') steps.push({ promote: { node: leader, force: true } });
    if (!isEtcd) steps.push({ quorum: 0 });
  };
  const stories = {
    isolatedLeaderDies: () => [isolate(), replace(true)],
    // The followers may lack the newest writes.
    leaderDies: () => [write(), replace(true)],
    plannedPromotion: () => [write(), replace(false)],
    allRestart: () => [write(), steps.push({ kill: 'all' }, { restart: 'all' }, { promote: { node: leader, force: true } })],
  };
  const { isolatedLeaderDies, leaderDies, plannedPromotion, allRestart } = stories;

  if (hasSweep) sweep();
  else write();
  for (let left = hasSweep ? pick(0, 1) : pick(1, 1, 2); left > 0; left--) {
    pick(isolatedLeaderDies, isolatedLeaderDies, leaderDies, plannedPromotion, isOwnStore ? allRestart : leaderDies)();
    if (pick(true, true, false)) write();
  }
  const endsWithoutLeader = pick(true, false, false, false, false) && !isEtcd;
  if (endsWithoutLeader) steps.push({ partition: leader }, { put: { key: 'last', value: 1 } }, { kill: leader });
  const cluster = { followers: 2, ...(!isEtcd && { quorum: 0 }), store, delay: pick(0, 60) };
  const shows = pick(true, false) && { shows: 'The story has ended.' };
  return { name: `loss-${seed}`, cluster, steps, accept_inconclusive: true, ...shows };
}
