import { expect, test } from 'vitest';
import { after, cutsAt, linksFrom, settingsWith } from '../../../src/cluster/spec/runtime-settings.ts';
import { parseDelays } from '../../../src/lib/delay-plan.ts';

const CLUSTER = settingsWith(1, [
  ['n1', '100'],
  ['n2', '5'],
  ['n3', '100'],
]);
const select = (selector: string) => selector.split(',');

test('a delay for all followers is also for the leader, and each node has the delays of all others', () => {
  const delay = parseDelays('50,n3=7');
  if (!delay.ok) throw new Error(delay.message);
  const settings = after(CLUSTER, { kind: 'network', change: { nodes: 'followers', delay: delay.value, loss: null } }, select);
  expect(linksFrom(settings, 'n2')).toEqual({ n1: { delay: '50', loss: 0 }, n3: { delay: '7', loss: 0 } });
  expect(linksFrom(settings, 'n1')).toEqual({ n2: { delay: '50', loss: 0 }, n3: { delay: '7', loss: 0 } });
});

test('a cut in one direction keeps an earlier cut of the other one, until the link is healed', () => {
  const once = after(CLUSTER, { kind: 'one-way', groups: ['n1', 'n2'] }, select);
  expect([cutsAt(once, 'n1'), cutsAt(once, 'n2'), cutsAt(once, 'n3')]).toEqual([{ n2: { one_way: 'out' } }, { n1: { one_way: 'in' } }, {}]);
  const twice = after(once, { kind: 'one-way', groups: ['n2', 'n1'] }, select);
  expect(cutsAt(twice, 'n1')).toEqual({ n2: { is_partitioned: true } });
  expect(cutsAt(after(twice, { kind: 'heal', groups: ['n1', 'n2'] }, select), 'n2')).toEqual({ n1: { is_partitioned: false } });
});
