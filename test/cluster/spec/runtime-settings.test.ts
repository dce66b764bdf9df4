import { expect, test } from 'vitest';
import { rowOf } from '../../../src/cluster/spec/network-table.ts';
import { applyAction, linksFrom, type RuntimeSettings, settingsWith } from '../../../src/cluster/spec/runtime-settings.ts';
import { parseDelayOption } from '../../../src/cluster/spec/spec.ts';
import { delaysByNode } from '../../../src/lib/delay-plan.ts';

const CLUSTER = settingsWith(1, delaysByNode(parseDelayOption('100,n2=5'), ['n1', 'n2', 'n3']));
const select = (selector: string) => selector.split(',');

test('a delay for all followers is also for the leader, and each node has the delays of all others', () => {
  const delay = parseDelayOption('50,n3=7');
  const settings = applyAction(CLUSTER, { kind: 'network', change: { nodes: 'followers', delay, loss: null } }, select);
  expect(linksFrom(settings, 'n2')).toEqual({ n1: { delay: '50', loss: 0 }, n3: { delay: '7', loss: 0 } });
  expect(linksFrom(settings, 'n1')).toEqual({ n2: { delay: '50', loss: 0 }, n3: { delay: '7', loss: 0 } });
});

test('a cut in one direction keeps an earlier cut of the other one, until the link is healed', () => {
  const once = applyAction(CLUSTER, { kind: 'one-way', groups: ['n1', 'n2'] }, select);
  const cutsAt = (settings: RuntimeSettings, id: string) =>
    Object.values(rowOf(settings, id, ['n1', 'n2', 'n3'])).map((link) => link.one_way ?? (link.is_partitioned ? 'both' : 'none'));
  expect(['n1', 'n2', 'n3'].map((id) => cutsAt(once, id))).toEqual([
    ['out', 'none'],
    ['in', 'none'],
    ['none', 'none'],
  ]);
  const twice = applyAction(once, { kind: 'one-way', groups: ['n2', 'n1'] }, select);
  expect(cutsAt(twice, 'n1')).toEqual(['both', 'none']);
  expect(cutsAt(applyAction(twice, { kind: 'heal', groups: ['n1', 'n2'] }, select), 'n2')).toEqual(['none', 'none']);
});
