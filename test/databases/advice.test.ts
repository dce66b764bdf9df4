/** Compares the figures of `evaluate` with a search through all failures and all sets of replicas that can acknowledge a write. */
import { expect, test } from 'vitest';
import { evaluate } from '../../src/databases/advice/evaluate.ts';
import type { Setting, Topology, TopologyReplica } from '../../src/databases/advice/topology.ts';
import { Prng } from '../../src/lib/prng.ts';

const CONDITIONS = ['streaming', 'streaming', 'streaming', 'delayed', 'not applying', 'no standby', 'not connected', 'cascading'] as const;

function subsetsOf<T>(values: readonly T[]): T[][] {
  return Array.from({ length: 2 ** values.length }, (_, bits) => values.filter((_value, index) => (bits >> index) % 2 === 1));
}

function randomCase(prng: Prng): { readonly topology: Topology; readonly setting: Setting } {
  const pick = <T>(values: readonly T[]): T => values[prng.int(values.length)] as T;
  const replicas = Array.from({ length: 1 + prng.int(5) }, (_, index): TopologyReplica => {
    return { id: `n${index + 2}`, name: `s${index}`, zone: pick(['a', 'b', 'c']), condition: pick(CONDITIONS) };
  });
  const members = replicas.filter(() => prng.next() < 0.8).map(({ id }) => id);
  return {
    topology: { source: 'observed', primary: { zone: 'a', is_persistent: true }, replicas },
    setting: { quorum: 1 + prng.int(3), replicas: members, is_ordered: prng.next() < 0.4, level: pick(['on', 'remote_apply']) },
  };
}

/** Returns the sets of replicas whose acknowledgements complete a commit while only these are connected. */
function quorumsOf(
  { quorum, replicas: ids, is_ordered: isOrdered, level }: Setting,
  connected: readonly TopologyReplica[],
): TopologyReplica[][] {
  const members = connected.filter(({ id }) => ids.includes(id));
  const acknowledges = ({ condition }: TopologyReplica): boolean =>
    level !== 'remote_apply' || condition === 'streaming' || condition === 'not connected';
  return (isOrdered ? [members.slice(0, quorum)] : subsetsOf(members)).filter((set) => set.length === quorum && set.every(acknowledges));
}

test('no figure of 2,000 random settings promises more than the worst case allows, and those of an unordered list are exact', () => {
  const prng = new Prng(1);
  for (let round = 0; round < 2_000; round += 1) {
    const { topology, setting } = randomCase(prng);
    const story = JSON.stringify({ topology, setting });
    const found = evaluate({ topology, successor: 'any', latency: () => ({ ms: 1, is_estimated: false }) }, setting);
    const direct = topology.replicas.filter(({ condition }) => condition !== 'cascading');
    const connected = direct.filter(({ condition }) => condition !== 'not connected');
    const goesOnWithout = (down: readonly TopologyReplica[]): boolean =>
      quorumsOf(
        setting,
        connected.filter((each) => !down.includes(each)),
      ).length > 0;
    expect(found.commits_hang, story).toBe(!goesOnWithout([]));
    if (found.commits_hang) continue;

    const mayBeDown = Math.min(...subsetsOf(connected).flatMap((down) => (goesOnWithout(down) ? [] : [down.length]))) - 1;
    // Any replicas may be connected when a write is made, also those that are absent now.
    const holders = subsetsOf(direct).flatMap((up) => quorumsOf(setting, up));
    const copies = holders.map((set) => set.filter(({ condition }) => condition === 'streaming' || condition === 'not connected'));
    expect([found.may_be_down, found.safe_failover_after], story).toEqual([mayBeDown, Math.min(...copies.map(({ length }) => length))]);

    for (const { name, outcome } of found.zones) {
      const isHarmless =
        name === 'a'
          ? copies.every((set) => set.some(({ zone }) => zone !== 'a'))
          : goesOnWithout(connected.filter(({ zone }) => zone === name));
      const isPromised = outcome === 'safe failover' || outcome === 'writes go on';
      if (isPromised || !setting.is_ordered) expect(isPromised, `zone ${name} of ${story}`).toBe(isHarmless);
    }
  }
});
