/** What helps a cluster that takes no writes. test/e2e/processes/ways-back.slow.test.ts follows such advice on real nodes. */
import { expect, test } from 'vitest';
import {
  diagnose,
  diagnoseAfterFault,
  diagnoseConnecting,
  formatDiagnosis,
  type NodeCandidacy,
  type NodeCondition,
  type SeenCluster,
  type SeenNode,
  whyNoFailover,
  withPartitions,
} from '../../../src/cluster/model/diagnosis.ts';
import type { Recovery } from '../../../src/lib/next-step.ts';
import { commandsOf } from '../../../src/lib/next-step-text.ts';

type Data = 'blank' | 'outdated' | 'changed' | 'unreadable' | 'ahead' | 'empty' | 'diverged' | 'diverged further' | 'overdue' | 'replaced';

/** By default n1 leads n2 to n6 with quorum 3, and all run. */
interface Situation extends Partial<Pick<SeenCluster, 'leader' | 'quorum' | 'store' | 'hasSuccessor'>> {
  readonly size?: number;
  /** Of every node that runs. */
  readonly candidacy?: NodeCandidacy['kind'];
  readonly [id: `n${number}`]: readonly [NodeCondition, Data?];
}

function nodeOf(id: `n${number}`, situation: Situation): SeenNode {
  const [condition, data] = situation[id] ?? ['running'];
  const kind = condition === 'running' || condition === 'stuck' ? situation.candidacy : undefined;
  const isDamaged = data === 'changed' || data === 'unreadable' || data === 'ahead';
  return {
    id,
    condition,
    candidacy: kind === undefined ? null : { kind, why: '' },
    isBlank: data === 'blank',
    isEmpty: data === 'empty',
    hasDiverged: data === 'diverged' || data === 'diverged further',
    needsCopy: data === 'replaced',
    logPosition: data === 'diverged further' ? 2 : 1,
    connectingMs: data === 'overdue' ? 30_000 : 29_000,
    isOutdated: data === 'outdated',
    ...(isDamaged && { damage: { isAcceptable: data !== 'unreadable', isAhead: data === 'ahead' } }),
  };
}

function clusterOf(situation: Situation): SeenCluster {
  const { size = 6, leader = 'n1', quorum = 3, store = 'sqlite', hasSuccessor = false } = situation;
  const uncut = Array.from({ length: size }, (_, index) => nodeOf(`n${index + 1}`, situation));
  // The nodes that are cut off reach each other.
  const otherSideOf = ({ condition }: SeenNode): SeenNode[] =>
    uncut.filter((other) => (other.condition === 'cut off') !== (condition === 'cut off'));
  const nodes = uncut.map((node) => ({ ...node, cutFrom: otherSideOf(node).map(({ id }) => id) }));
  return { nodes, leader, lastLeader: 'n1', quorum, store, hasSuccessor, failoverMs: hasSuccessor ? 1_000 : 0 };
}

/** Returns the finding and the advice, and asserts what must be true of every advice. */
function adviceFor(situation: Situation): string | null {
  const cluster = clusterOf(situation);
  const diagnosis = diagnose(cluster) ?? diagnoseConnecting(cluster);
  if (diagnosis === null) return null;
  const { finding, advice } = formatDiagnosis(cluster, diagnosis, { option: ' -n lab', hasProcesses: true });
  expect(advice, 'every command names the cluster').not.toMatch(/`kvctl \w+(?! -n lab)\b/);
  expect(advice, 'a forced promotion names its risk').not.toMatch(/promote[^`]*--force`(?!, which may lose)/);
  expect(advice, 'the last leader is not another node').not.toContain('another node lead with `kvctl promote -n lab n1');
  return `${finding}\n${advice}`;
}

test('with enough followers there is no message, whichever node is down', () => {
  expect(adviceFor({ n2: ['stopped'], n3: ['catching up'] })).toMatchInlineSnapshot(`null`);
});

test('a failover is neither denied nor promised to help', () => {
  const cutOff = { n2: ['cut off'], n3: ['cut off'], n4: ['cut off'], n5: ['cut off'], hasSuccessor: true } as const;
  expect(adviceFor(cutOff)).toMatch(/^writes fail unless another node takes over: /);
  expect(adviceFor({ ...cutOff, quorum: 4 })).toMatch(/^every write fails: /);
  expect(adviceFor({ ...cutOff, n5: ['stopped'] })).toMatch(/^every write fails: /);
  expect(adviceFor({ leader: null, n1: ['stopped'], hasSuccessor: true, quorum: 5 })).toMatch(/\nstart n1 again/);
});

test('a leader that is cut off from all followers is the cause, and a lower quorum is no advice', () => {
  const cutOff = { n1: ['cut off'], quorum: 2 } as const;
  expect(adviceFor({ ...cutOff, candidacy: 'safe' })).toBe(
    'every write fails: the leader, n1, is cut off from all followers\n' +
      'connect n1 again with `kvctl heal -n lab n1`, or make another node lead with `kvctl promote -n lab n2`',
  );
  expect(adviceFor({ ...cutOff, store: 'redis', candidacy: 'unsafe' })).toMatch(/\nconnect n1 again with `kvctl heal -n lab n1`$/);
  expect(adviceFor({ ...cutOff, quorum: 5, n6: ['stopped'] })).toMatch(
    /heal -n lab n1` and start n6 again with `kvctl restart -n lab n6`$/,
  );
});

test.for([
  { ids: ['n1', 'n2', 'n3'], cutOff: ['n1'] },
  { ids: ['n1', 'n2'], cutOff: ['n2'] },
])('if all links of the leader n1 are cut, $cutOff of $ids is cut off', ({ ids, cutOff }) => {
  const nodes = ids.map((id) => ({ id, condition: id === 'n1' ? 'running' : 'cut off' }) as const);
  const marked = withPartitions(nodes, 'n1', new Set(ids.slice(1).map((id) => `n1 ${id}`)));
  expect(marked.filter(({ condition }) => condition === 'cut off').map(({ id }) => id)).toEqual(cutOff);
});

test('too few followers: as many are brought back as the quorum needs, or it is lowered, if a majority can write that down', () => {
  expect(adviceFor({ quorum: 5, n6: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: 5 followers must store it, and only 4 can
    start n6 again with \`kvctl restart -n lab n6\`, or lower the quorum with \`kvctl quorum -n lab 4\`"
  `);
  expect(adviceFor({ n4: ['cut off'], n5: ['paused'], n6: ['unreachable'] })).toMatchInlineSnapshot(`
    "every write fails: 3 followers must store it, and only 2 can
    connect n4 again with \`kvctl heal -n lab n4\`"
  `);
  expect(adviceFor({ quorum: 5, store: 'postgres', n4: ['stopped'], n5: ['paused'], n6: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: 5 followers must store it, and only 2 can
    resume n5 with \`kvctl resume -n lab n5\` and start n4, n6 again with \`kvctl restart -n lab n4,n6\`, or lower the quorum with \`kvctl quorum -n lab 2\`"
  `);
});

test('there is no leader: a node that would lose nothing goes before one that must be forced (failures 107, 189)', () => {
  expect(adviceFor({ leader: null, candidacy: 'safe', n1: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start n1 again with \`kvctl restart -n lab n1\`, or make another node lead with \`kvctl promote -n lab n2\`"
  `);
  expect(adviceFor({ leader: null, candidacy: 'unsafe', n1: ['paused'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    resume n1 with \`kvctl resume -n lab n1\`"
  `);
  expect(adviceFor({ leader: null, candidacy: 'impossible', n1: ['paused'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    resume n1 with \`kvctl resume -n lab n1\`"
  `);
});

test('without a majority, no node can be promoted before more nodes restart', () => {
  expect(
    adviceFor({ leader: null, candidacy: 'impossible', n1: ['stopped'], n2: ['stopped'], n3: ['stopped'], n4: ['stopped'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start n1, n2 again with \`kvctl restart -n lab n1,n2\`"
  `);
});

test('a leader that kept its data in memory must not lead the others again', () => {
  expect(adviceFor({ leader: null, store: 'memory', candidacy: 'safe', n1: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    make another node lead with \`kvctl promote -n lab n2\`"
  `);
});

test('too few nodes have data to elect a leader: one is forced once a majority is there to be filled from it, or the cluster is recreated', () => {
  expect(adviceFor({ leader: null, store: 'memory', n1: ['stopped'], n2: ['stopped'], n3: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start n1 again with \`kvctl restart -n lab n1\` and make another node lead with \`kvctl promote -n lab n4 --force\`, which may lose acknowledged writes"
  `);
  expect(
    adviceFor({ leader: null, store: 'memory', size: 3, n1: ['running', 'blank'], n2: ['running', 'blank'], n3: ['running', 'blank'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start it again with \`kvctl down -n lab\` and \`kvctl up -n lab\`: no node has data any more"
  `);
});

test('followers that lost their data are filled as soon as all nodes are there, because one of those may know a newer leader', () => {
  expect(adviceFor({ size: 3, quorum: 1, n2: ['catching up', 'blank'], n3: ['catching up', 'blank'] })).toMatchInlineSnapshot(`null`);
  expect(adviceFor({ size: 3, quorum: 1, n2: ['catching up', 'blank'], n3: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: 1 follower must store it, and none can
    start n3 again with \`kvctl restart -n lab n3\`, or make n1 fill the others with \`kvctl promote -n lab n1 --force\`, which may lose acknowledged writes"
  `);
});

test('etcd elects a leader once a majority of its members is running, and has no forced promotion', () => {
  expect(
    adviceFor({ leader: null, store: 'etcd', candidacy: 'unsafe', n1: ['stopped'], n2: ['stopped'], n3: ['stopped'], n4: ['stopped'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start n1, n2 again with \`kvctl restart -n lab n1,n2\`"
  `);
  expect(adviceFor({ leader: null, store: 'etcd', n1: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    its nodes are about to replace the leader by themselves: ask again in a moment"
  `);
});

test('with automatic failover and a majority, no manual promotion is suggested', () => {
  expect(adviceFor({ leader: null, hasSuccessor: true, n1: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    its nodes are about to replace the leader by themselves: ask again in a moment"
  `);
  expect(adviceFor({ leader: null, hasSuccessor: true, n1: ['stopped'], n2: ['stopped'], n3: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start n1 again with \`kvctl restart -n lab n1\`"
  `);
});

test('a leader that runs and does not answer may only be slow', () => {
  expect(adviceFor({ leader: null, candidacy: 'safe', n1: ['unreachable'] })).toMatchInlineSnapshot(`
    "the last leader, n1, does not respond
    start n1 again with \`kvctl restart -n lab n1\`, or make another node lead with \`kvctl promote -n lab n2\`"
  `);
});

test('a damaged node cannot start, so it is never simply restarted', () => {
  expect(adviceFor({ size: 3, quorum: 2, n3: ['stopped', 'changed'] })).toMatchInlineSnapshot(`
    "every write fails: 2 followers must store it, and only 1 can
    delete the damaged data of n3 with \`kvctl restart -n lab n3 --purge\`, or lower the quorum with \`kvctl quorum -n lab 1\`"
  `);
  expect(adviceFor({ size: 3, quorum: 1, n2: ['stopped', 'changed'], n3: ['stopped'] })).toMatchInlineSnapshot(`
    "every write fails: 1 follower must store it, and none can
    start n3 again with \`kvctl restart -n lab n3\`"
  `);
  expect(adviceFor({ size: 3, quorum: 1, n2: ['stopped', 'changed'], n3: ['stopped', 'changed'] })).toMatchInlineSnapshot(`
    "every write fails: 1 follower must store it, and none can
    delete the damaged data of n2, n3 with \`kvctl restart -n lab n2,n3 --purge --force\`"
  `);
  expect(adviceFor({ leader: null, size: 3, quorum: 1, candidacy: 'safe', n1: ['stopped', 'changed'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    make another node lead with \`kvctl promote -n lab n2\` and delete the damaged data of n1 with \`kvctl restart -n lab n1 --purge\`"
  `);
  expect(
    adviceFor({ leader: null, size: 3, quorum: 1, candidacy: 'impossible', n1: ['stopped', 'changed'], n3: ['stopped'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start n3 again with \`kvctl restart -n lab n3\`"
  `);
});

test('the intact nodes have every acknowledged write, because one of them led, or because the quorum was high enough', () => {
  expect(
    adviceFor({ leader: null, size: 3, quorum: 1, candidacy: 'impossible', n2: ['stopped', 'changed'], n3: ['stopped', 'changed'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    delete the damaged data of n2, n3 with \`kvctl restart -n lab n2,n3 --purge --force\` and make n1 fill the others with \`kvctl promote -n lab n1 --force\`, which may lose acknowledged writes"
  `);
  expect(adviceFor({ leader: null, size: 2, quorum: 1, candidacy: 'impossible', n1: ['stopped', 'changed'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    delete the damaged data of n1 with \`kvctl restart -n lab n1 --purge --force\` and make n2 fill the others with \`kvctl promote -n lab n2 --force\`, which may lose acknowledged writes"
  `);
});

test('they may not, so the damaged data can be accepted if they are readable', () => {
  expect(
    adviceFor({ leader: null, size: 3, quorum: 1, candidacy: 'impossible', n1: ['stopped', 'changed'], n2: ['stopped', 'changed'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    accept the damaged data of n1, n2 with \`kvctl restart -n lab n1,n2 --force\`, which may return wrong values, or delete the damaged data of n1, n2 with \`kvctl restart -n lab n1,n2 --purge --force\` and make n3 fill the others with \`kvctl promote -n lab n3 --force\`, which may lose acknowledged writes"
  `);
  expect(
    adviceFor({ leader: null, size: 3, quorum: 1, candidacy: 'impossible', n2: ['stopped', 'ahead'], n3: ['stopped', 'ahead'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    accept the damaged data of n2, n3 with \`kvctl restart -n lab n2,n3 --force\`, which may return wrong values, or delete the damaged data of n2, n3 with \`kvctl restart -n lab n2,n3 --purge --force\` and make n1 fill the others with \`kvctl promote -n lab n1 --force\`, which may lose acknowledged writes"
  `);
  expect(adviceFor({ leader: null, size: 3, quorum: 0, candidacy: 'unsafe', n1: ['stopped', 'unreadable'] })).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    delete the damaged data of n1 with \`kvctl restart -n lab n1 --purge --force\` and make n2 fill the others with \`kvctl promote -n lab n2 --force\`, which may lose acknowledged writes"
  `);
});

test('an intact last leader is forced rather than a follower that lost the end of its log', () => {
  const situation = { leader: null, quorum: 1, candidacy: 'unsafe', n2: ['running', 'outdated'] } as const;
  expect(adviceFor({ ...situation, size: 2 })).toContain('`kvctl promote -n lab n1 --force`');
  expect(adviceFor({ ...situation, size: 3, n3: ['running', 'outdated'] })).toContain('`kvctl promote -n lab n1 --force`');
});

test('a node that lost the end of its log does not count. If force is needed, it leads, because it keeps its rows then', () => {
  expect(
    adviceFor({ leader: null, size: 3, quorum: 1, candidacy: 'unsafe', n1: ['running', 'outdated'], n3: ['stopped'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start n3 again with \`kvctl restart -n lab n3\` and make another node lead with \`kvctl promote -n lab n2\`"
  `);
  expect(
    adviceFor({ leader: null, size: 5, quorum: 1, candidacy: 'unsafe', n1: ['running', 'outdated'], n5: ['stopped'] }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    start n5 again with \`kvctl restart -n lab n5\` and make another node lead with \`kvctl promote -n lab n2\`, or make n1 lead again with \`kvctl promote -n lab n1 --force\`, which may lose acknowledged writes"
  `);
  expect(
    adviceFor({
      leader: null,
      size: 3,
      quorum: 1,
      candidacy: 'unsafe',
      n2: ['running', 'outdated'],
      n3: ['running', 'outdated'],
      n1: ['running', 'blank'],
    }),
  ).toMatchInlineSnapshot(`
    "every write fails: there is no leader
    make another node lead with \`kvctl promote -n lab n2 --force\`, which may lose acknowledged writes"
  `);
});

test.each(['unreachable', 'paused'] as const)('force is not advised while the last leader is %s', (condition) => {
  expect(adviceFor({ leader: null, candidacy: 'unsafe', n1: ['stopped'] })).toContain('--force');
  expect(adviceFor({ leader: null, candidacy: 'unsafe', n1: [condition] })).toMatch(/\n[^`]*`kvctl (restart|resume) -n lab n1`$/);
});

const commandsFor = (situation: Situation): string =>
  `${adviceFor(situation)
    ?.match(/`[^`]*`|\bor\b/g)
    ?.join(' ')}`.replace(/kvctl | -n lab/g, '');

test('followers that are connecting need no repair', () => {
  expect(adviceFor({ n2: ['connecting'] })).toBeNull();
  expect(adviceFor({ quorum: 5, n2: ['connecting'] })).toBe(
    'a write needs 5 followers, and only 4 have connected so far\nlook at the nodes with `kvctl status -n lab`',
  );
  expect(commandsFor({ quorum: 5, n2: ['connecting'], n3: ['stopped'] })).toBe('`restart n3` or `quorum 4`');
});

test('a follower that has not connected for 30 s does not count', () => {
  expect(commandsFor({ quorum: 5, n2: ['connecting', 'overdue'] })).toBe('`restart n2` or `quorum 4`');
});

test.each<[string, Situation, string]>([
  [
    'the longer of two diverged logs wins',
    { n2: ['stuck', 'diverged'], n3: ['stuck', 'diverged further'] },
    '`restart n1` or `promote n3 --force` `restart n2`',
  ],
  ['a stuck replica comes last', { n2: ['stuck'] }, '`restart n1` or `promote n3 --force` `restart n2`'],
  ['a diverged replica comes last', { n2: ['running', 'diverged'] }, '`restart n1` or `promote n3 --force`'],
  ['an empty replica is left out', { n2: ['running', 'empty'], n3: ['stuck'] }, '`restart n1` or `promote n3 --force`'],
  ['there is none if all are empty', { n2: ['running', 'empty'], n3: ['running', 'empty'] }, '`restart n1`'],
  ['a restart follows a safe one', { n2: ['stopped'], candidacy: 'safe' }, '`restart n1` or `promote n3` `restart n2`'],
  ['a restart precedes a forced one', { n2: ['stopped'] }, '`restart n1` or `restart n2` `promote n3 --force`'],
  [
    'force waits for more nodes than the quorum needs',
    { size: 5, n4: ['paused'], n5: ['stopped'] },
    '`restart n1` or `resume n4` `restart n5` `promote n2 --force`',
  ],
  ['a node that needs a copy follows it', { n2: ['paused', 'replaced'] }, '`restart n1` or `promote n3 --force` `restart n2`'],
  ['it does without the old leader', { quorum: 2, candidacy: 'safe' }, '`restart n1` or `promote n2` `quorum 1`'],
  [
    'only the second plan does without a stopped node',
    { n1: ['catching up', 'outdated'], n3: ['stopped'] },
    '`restart n3` `promote n2 --force` or `promote n2 --force` `restart n1`',
  ],
])('the advice for a promotion: %s', (_, situation, commands) => {
  // JSON has all plans, also those that repeat a command of an earlier one.
  const cluster = clusterOf({ store: 'postgres', size: 3, quorum: 1, leader: null, candidacy: 'unsafe', n1: ['stopped'], ...situation });
  const plans = diagnose(cluster)?.plans.map((steps) => `\`${steps.flatMap(commandsOf).join('` `')}\``);
  expect(plans?.join(' or ')).toBe(commands);
});

test.each<[string, Situation, Recovery, string[]]>([
  ['is enough', { n3: ['stopped'], n4: ['stopped'], n5: ['stopped'] }, { kind: 'restart', nodes: ['n5'] }, ['restart n5']],
  ['is more than enough', { n3: ['stopped'], n4: ['paused'], n5: ['paused'] }, { kind: 'resume', nodes: ['n4', 'n5'] }, ['resume n4,n5']],
  ['heals all links', { n3: ['stopped'], n4: ['stopped'], n5: ['cut off'] }, { kind: 'heal', nodes: [] }, ['heal']],
  ['is not enough', { quorum: 5, n3: ['stopped'], n5: ['stopped'] }, { kind: 'restart', nodes: ['n5'] }, ['restart n3,n5']],
])('the first plan after a fault, if undoing it %s', (_, situation, undo, commands) => {
  expect(diagnoseAfterFault(clusterOf(situation), undo)?.plans[0]?.flatMap(commandsOf)).toEqual(commands);
});

test('no failover is promised if the nodes without the leader may lack a write, or do not reach each other', () => {
  const cutOff = { size: 5, n2: ['cut off'], n3: ['cut off'], n4: ['cut off'], n5: ['stopped'], hasSuccessor: true } as const;
  expect(adviceFor({ ...cutOff, quorum: 2 })).toMatch(/^writes fail unless another node takes over: /);
  expect(adviceFor({ ...cutOff, quorum: 1 })).toMatch(/^every write fails: /);
  const split = clusterOf({ size: 3, quorum: 1, leader: null, n1: ['stopped'], n3: ['cut off'], hasSuccessor: true });
  expect(diagnose(split)?.plans.flat()).not.toContainEqual({ kind: 'wait' });
  expect(whyNoFailover(split)).toBe('a failover needs a majority of the nodes');
});

test('a leader that has lost its memory is replaced, even if its followers must return first', () => {
  const situation = { size: 3, store: 'memory', leader: null, n1: ['stopped'], n2: ['paused'], n3: ['paused'] } as const;
  expect(adviceFor({ ...situation, quorum: 1 })).toMatch(/`kvctl resume -n lab n2,n3`.*`kvctl promote -n lab n2`$/);
  expect(adviceFor({ ...situation, quorum: 2 })).toMatch(/`kvctl promote -n lab n2`.*`kvctl restart -n lab n1`$/);
  expect(adviceFor({ ...situation, quorum: 0 })).toContain('`kvctl promote -n lab n2 --force`');
});

test('every node with data returns before a forced refill', () => {
  const stopped = { n1: ['stopped'], n2: ['stopped'], n3: ['stopped'] } as const;
  expect(commandsFor({ size: 5, quorum: 1, store: 'memory', leader: null, ...stopped, n5: ['paused'] })).toBe(
    '`resume n5` `restart n1` `promote n4 --force`',
  );
});

test('the cluster is not given up while a blank node that may have rows is cut off', () => {
  expect(commandsFor({ size: 2, quorum: 1, leader: null, n1: ['running', 'blank'], n2: ['cut off', 'blank'] })).toBe('`heal n2`');
});

test('a last leader that runs and cannot lead is not promoted without force, even if it is not known to be outdated', () => {
  expect(commandsFor({ size: 3, quorum: 1, leader: null, candidacy: 'unsafe', n3: ['stopped'] })).toMatch(/^`restart n3` `promote n2` or/);
});
