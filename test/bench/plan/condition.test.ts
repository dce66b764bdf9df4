/** The stages lead from any condition of a cluster to any other one. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type ClusterCondition, FAULT_STAGES, LEADER_STAGES, REPAIR_STAGES } from '../../../src/bench/plan/condition.ts';
import type { Action } from '../../../src/cluster/model/action.ts';
import { applyAction, settingsWith } from '../../../src/cluster/spec/runtime-settings.ts';
import { type Distribution, parseDistribution } from '../../../src/lib/distribution.ts';

const IDS = ['n1', 'n2', 'n3', 'n4'];
const delayOf = (text: string): Distribution => (parseDistribution(text) as { value: Distribution }).value;
const FRESH: ClusterCondition = {
  settings: settingsWith(2, new Map(IDS.map((id) => [id, delayOf('5')]))),
  leader: 'n1',
  unavailable: new Map(),
};

function after({ settings, leader, unavailable: before }: ClusterCondition, action: Action): ClusterCondition {
  const unavailable = new Map(before);
  for (const id of 'nodes' in action ? action.nodes.split(',') : []) {
    if (action.kind === 'kill') unavailable.set(id, 'down');
    if (action.kind === 'pause' && !before.has(id)) unavailable.set(id, 'paused');
    if (action.kind === 'restart' || (action.kind === 'resume' && before.get(id) === 'paused')) unavailable.delete(id);
  }
  const isPromoted = action.kind === 'promote' && !before.has(action.nodes);
  return { settings: applyAction(settings, action, (ids) => ids.split(',')), leader: isPromoted ? action.nodes : leader, unavailable };
}

/** A link that was healed equals one that was never cut, and likewise for disks. */
function plain({ settings: { quorum, links, cut, faults }, leader, unavailable }: ClusterCondition): object {
  const [cutLinks, disks] = [[...cut].filter(([, isCut]) => isCut), [...faults].filter(([, { diskDelay }]) => diskDelay)];
  return { quorum, links, leader, unavailable, cut: new Map(cutLinks), disks: new Map(disks) };
}

const nodes = fc.constantFrom(...IDS);
const delay = fc.constantFrom('5', '0-100').map(delayOf);
const groups = fc.constantFrom(['n1'], ['n4'], ['n1,n2'], ['n2', 'n3'], ['n1', 'n3,n4']);
const change = fc.record({
  nodes: fc.constantFrom('followers', 'n2', 'n3'),
  delay: delay.map((all) => ({ all, perNode: new Map() })),
  loss: fc.constantFrom(null, 0.5),
});
const actions = fc.array(
  fc.oneof(
    fc.record({ kind: fc.constantFrom('kill', 'pause', 'resume', 'restart', 'promote', 'mend-disk'), nodes }),
    fc.record({ kind: fc.constantFrom('partition', 'heal'), groups }),
    fc.record({ kind: fc.constant('slow-disk'), nodes, by: delay }),
    fc.record({ kind: fc.constant('quorum'), quorum: fc.nat(3) }),
    fc.record({ kind: fc.constant('network'), change }),
  ) as fc.Arbitrary<Action>,
  { maxLength: 6 },
);

test('the stages undo any actions, whatever faults the row began with', async () => {
  const undoes = fc.property(actions, actions, (earlier, during) => {
    const wanted = earlier.reduce(after, FRESH);
    // A row cannot begin without a leader.
    fc.pre(!wanted.unavailable.has(wanted.leader));
    let now = during.reduce(after, wanted);
    for (const stage of [...REPAIR_STAGES, ...LEADER_STAGES, ...FAULT_STAGES]) now = stage(now, wanted).reduce(after, now);
    expect(plain(now)).toEqual(plain(wanted));
  });
  await fc.assert(undoes, { numRuns: 1_000 });
});
