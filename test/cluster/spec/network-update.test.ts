import { expect, test } from 'vitest';
import { recordOf } from '../../../src/cluster/admin/network-store.ts';
import { requestOf } from '../../../src/cluster/spec/network-table.ts';
import { type NetworkRecord, NO_OVERRIDES, planNetworkUpdate, type TableChange } from '../../../src/cluster/spec/network-update.ts';
import { decodeLinks, encodeLinks } from '../../../src/cluster/spec/runtime-settings.ts';
import { parseDelayOption } from '../../../src/cluster/spec/spec.ts';
import type { SettingsBackup } from '../../../src/cluster/state/cluster-state.ts';
import type { NetworkRequest } from '../../../src/store/api/api.ts';
import { toNetworkResponse } from '../../../src/store/api/from-core.ts';
import { Network } from '../../../src/store/core/network.ts';
import { linkChangeOf } from '../../../src/store/node/routes/link-change.ts';

const IDS = ['n1', 'n2', 'n3'];
const LINKS = Object.fromEntries(IDS.map((id) => [id, { delay: '0-90', loss: 0 }]));
const RECORD: NetworkRecord = { table: { links: decodeLinks(LINKS), cut: new Map() }, seed: 1, overrides: NO_OVERRIDES, behind: {} };
const ALL_PAIRS = [
  ['n1', 'n2'],
  ['n1', 'n3'],
  ['n2', 'n3'],
] as const;

/** The networks of three nodes, which take requests as a node does. n1 leads. */
function threeNodes() {
  const link = { delay: parseDelayOption('0-90').all!, loss: 0, cut: null };
  const peersOf = (id: string) => IDS.filter((other) => other !== id);
  const networks = new Map(IDS.map((id) => [id, new Network(1, new Map(peersOf(id).map((peer) => [peer, link])), link)]));
  const post = (id: string, request: NetworkRequest) => networks.get(id)!.change(linkChangeOf(request, peersOf(id)));
  const report = (id: string) => toNetworkResponse(networks.get(id)!);
  let record = RECORD;
  const update = (change: TableChange, { away = '', leader = 'n1' as string | null } = {}) => {
    const byNode = new Map(IDS.filter((id) => id !== away).map((id) => [id, report(id)]));
    const planned = planNetworkUpdate(record, { ids: IDS, hasGateway: false, leader, byNode }, change);
    for (const [id, row] of planned.rows) post(id, requestOf(row));
    record = { ...planned.record, behind: away === '' ? {} : { [away]: planned.record.behind[away]! } };
    return record;
  };
  const text = (id: string) =>
    Object.entries(report(id).nodes).map(([peer, { delay, loss, is_partitioned, one_way }]) =>
      [peer, delay, loss > 0 && `loss ${loss}`, is_partitioned && 'cut', one_way].filter(Boolean).join(' '),
    );
  return { post, update, report, text, write: () => networks.get('n1')!.drawDelays(['n2', 'n3']) };
}

test('a setting for all nodes includes the leader', () => {
  const { update, text } = threeNodes();
  update({ links: { '*': { delay: '5' }, n3: { loss: 0.1 } } });
  expect(IDS.map(text)).toEqual([
    ['n2 5', 'n3 5 loss 0.1'],
    ['n1 5', 'n3 5 loss 0.1'],
    ['n1 5', 'n2 5'],
  ]);
});

test('a cut that was posted to one node stays at that end through other changes, and ends with a heal of its pair', () => {
  const { post, update, text } = threeNodes();
  post('n1', { nodes: { n3: { one_way: 'out' } } });
  update({ links: { '*': { delay: '5' } } });
  update({ cuts: { pairs: [['n1', 'n2']], change: 'cut' } }, { leader: null });
  update({ cuts: { pairs: [['n1', 'n2']], change: 'open' } }, { leader: null });
  update({ benchmark: { links: { '*': { delay: '1' } } } });
  update({ benchmark: 'end' });
  expect([text('n1'), text('n3')]).toEqual([
    ['n2 5', 'n3 5 out'],
    ['n1 5', 'n2 5'],
  ]);
  update({ cuts: { pairs: ALL_PAIRS, change: 'open' } }, { leader: null });
  expect(text('n1')).toEqual(['n2 5', 'n3 5']);
});

test("a delay that was posted to the leader moves into the table, and one that was posted to a follower stays the follower's", () => {
  const { post, update, text } = threeNodes();
  post('n1', { nodes: { n3: { delay: '70' } } });
  post('n2', { nodes: { n1: { delay: '8' } } });
  expect(encodeLinks(update({ links: { n2: { loss: 0.5 } } }).table.links)).toEqual({
    n1: { delay: '0-90', loss: 0 },
    n2: { delay: '0-90', loss: 0.5 },
    n3: { delay: '70', loss: 0 },
  });
  expect(text('n2')).toEqual(['n1 8', 'n3 70']);
  update({ links: { '*': { delay: '0-90' } } });
  expect(text('n2')).toEqual(['n1 0-90', 'n3 0-90']);
});

test('a node that was away gets what it has missed, and keeps its own changes that no command has replaced', () => {
  const { post, update, text } = threeNodes();
  post('n3', { nodes: { n1: { is_partitioned: true }, n2: { is_partitioned: true } } });
  update({ links: { '*': { delay: '5' } }, seed: 4 }, { away: 'n3' });
  update({ cuts: { pairs: [['n1', 'n3']], change: 'open' } }, { away: 'n3' });
  update({}, { leader: 'n3' });
  expect(IDS.map(text)).toEqual([
    ['n2 5', 'n3 5'],
    ['n1 5', 'n3 5'],
    ['n1 5', 'n2 5 cut'],
  ]);
});

test("a benchmark restores the user's ranges at whichever node leads, and keeps what the user has set meanwhile", () => {
  const { post, update, text, report } = threeNodes();
  update({ benchmark: { links: { '*': { delay: '1' } }, seed: 7 } });
  update({ links: { n2: { delay: '30' } } });
  post('n1', { nodes: { n3: { loss: 0.2 } } });
  update({ benchmark: { seed: 7 } });
  expect([text('n1'), text('n2'), report('n2').seed]).toEqual([['n2 30', 'n3 1 loss 0.2'], ['n1 1', 'n3 1 loss 0.2'], 7]);
  update({ benchmark: 'end' }, { leader: 'n2' });
  expect([text('n1'), text('n2'), report('n1').seed]).toEqual([['n2 30', 'n3 0-90 loss 0.2'], ['n1 0-90', 'n3 0-90 loss 0.2'], 1]);
});

test.for([
  { change: { seed: 1 }, restarts: true },
  { change: { benchmark: 'end' }, restarts: true },
  { change: {}, restarts: false },
  { change: { links: { n2: { loss: 0 } } }, restarts: false },
] as const)('$change restarts the sequence of delays: $restarts', ({ change, restarts }) => {
  const { update, write } = threeNodes();
  const untouched = threeNodes();
  const [first, second] = [untouched.write(), untouched.write()];
  write();
  update(change);
  expect(write()).toEqual(restarts ? first : second);
});

const CUT_N2: TableChange = { cuts: { pairs: [['n1', 'n2']], change: 'cut' } };

test('a partition of a remote cluster leaves each node its seed', () => {
  const { post, report } = threeNodes();
  post('n2', { seed: 42 });
  const reports = { ids: IDS, hasGateway: false, leader: null, byNode: new Map(IDS.map((id) => [id, report(id)])) };
  const { rows } = planNetworkUpdate(recordOf({ state: null, backup: null }, reports), reports, CUT_N2);
  expect([...rows.values()].map(({ seed }) => seed)).toEqual([undefined, undefined, undefined]);
});

test("a partition leaves a delay that was posted to a gateway, also if no file records the nodes' rows", () => {
  const { post, report } = threeNodes();
  for (const id of ['n1', 'n2']) post(id, { nodes: { n3: { delay: '700' } } });
  const backup = { leader: 'n1', quorum: 1, seed: 1, links: LINKS, overrides: NO_OVERRIDES, pid: 1 } as SettingsBackup;
  const reports = { ids: IDS, hasGateway: true, leader: null, byNode: new Map(IDS.map((id) => [id, report(id)])) };
  const { rows } = planNetworkUpdate(recordOf({ state: null, backup }, reports), reports, CUT_N2);
  expect(['n1', 'n2'].map((id) => rows.get(id)?.links.n3?.delay)).toEqual([undefined, undefined]);
});
