/** Compares the figures of `evaluate` and the choice of `advise` with a search through all failures and all sets of replicas that can acknowledge a write. */
import { expect, test } from 'vitest';
import { Prng } from '../../src/lib/prng.ts';
import { advise } from '../../src/traits/advice/advise.ts';
import { evaluate } from '../../src/traits/advice/evaluate.ts';
import type { Setting, Topology, TopologyReplica } from '../../src/traits/advice/topology.ts';
import { MEASURED_DESCRIPTORS } from '../../src/traits/traits.ts';

const CONDITIONS = [
  'streaming',
  'streaming',
  'streaming',
  'delayed',
  'not applying',
  'filtered',
  'no standby',
  'not connected',
  'cascading',
] as const;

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

/** Returns what every write has under a setting, at worst. */
function protectionOf({ primary, replicas }: Topology, setting: Setting) {
  const direct = setting.replicas.flatMap((id) => replicas.filter((each) => each.id === id && each.condition !== 'cascading'));
  const connected = direct.filter(({ condition }) => condition !== 'not connected');
  const holders = subsetsOf(direct).flatMap((up) => quorumsOf({ ...setting, level: 'on' }, up));
  const today = quorumsOf({ ...setting, level: 'on' }, connected);
  const least = (measure: (set: readonly TopologyReplica[]) => number): number => Math.min(...holders.map(measure));
  return {
    copies: least(({ length }) => length),
    fullCopies: least((set) => set.filter(({ condition }) => condition === 'streaming' || condition === 'not connected').length),
    zones: least((set) => new Set([primary.zone, ...set.map(({ zone }) => zone)]).size),
    onList: (ids: readonly string[]): number => least((set) => set.filter(({ id }) => ids.includes(id)).length),
    awaited: connected.filter((replica) => today.every((set) => set.includes(replica))).map(({ id }) => id),
  };
}

test('no recommendation for 3,000 random servers has fewer copies, zones, spare replicas or awaited receivers than the present setting', () => {
  const prng = new Prng(2);
  const seen = { kept: 0, changed: 0 };
  for (let round = 0; round < 3_000; round += 1) {
    const { topology: placed, setting } = randomCase(prng);
    const isPostgres = prng.int(3) > 0;
    const replicas = placed.replicas.map((replica) => ({ ...replica, name: isPostgres && prng.int(5) === 0 ? 'same' : replica.name }));
    const names = replicas.filter(({ id }) => setting.replicas.includes(id)).map(({ name }) => name);
    const ids = replicas.filter(({ name }) => names.includes(name)).map(({ id }) => id);
    const present: Setting = isPostgres
      ? { ...setting, replicas: prng.int(2) === 0 ? ids : ids.toReversed(), level: prng.int(4) === 0 ? 'local' : setting.level }
      : { quorum: setting.quorum, replicas: ids };
    const topology: Topology = { ...placed, ...(prng.int(3) === 0 ? { primary: { is_persistent: true } } : {}), replicas, present };
    const isAlike = prng.int(2) === 0;
    const {
      chosen,
      lines,
      present: today,
    } = advise(MEASURED_DESCRIPTORS[isPostgres ? 'postgres' : 'mysql'], topology, {
      quorums: [0, 1, 2, 3, 4].filter(() => prng.int(5) > 0),
      latency: () => ({ ms: 1, is_estimated: false }),
      isAlike: () => isAlike,
    });
    if (chosen === null) continue;
    const story = JSON.stringify({ topology, chosen: chosen.setting });
    const [now, then] = [protectionOf(topology, present), protectionOf(topology, chosen.setting)];
    expect(chosen.commits_hang, story).toBe(false);
    expect(chosen.copies, story).toBeGreaterThan(present.quorum);
    for (const fact of ['copies', 'fullCopies', 'zones'] as const)
      expect(then[fact], `${fact} of ${story}`).toBeGreaterThanOrEqual(now[fact]);
    if (present.level !== 'local') expect(chosen.may_be_down, story).toBeGreaterThanOrEqual(today?.may_be_down ?? 0);
    expect(then.onList(ids), story).toBeGreaterThanOrEqual(present.quorum);
    expect(then.awaited, story).toEqual(expect.arrayContaining(now.awaited));
    expect(chosen.setting.level, story).toBe(present.level === 'local' ? 'on' : present.level);
    seen[lines.length === 0 ? 'kept' : 'changed'] += 1;
  }
  expect(Math.min(seen.kept, seen.changed)).toBeGreaterThan(200);
});
