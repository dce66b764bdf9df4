/** What the lessons claim is true: each is played on a cluster of virtual time, and its claims are held against the data and against what the page says. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { CoreNode } from '../../../src/cluster/simulation/stepped-cluster.ts';
import { lackedBy } from '../../../src/pages/browser/matrix.ts';
import { allLessons, parseLesson, readLesson } from '../../../src/pages/lesson-files.ts';
import { formatVersion, isNewer } from '../../../src/store/core/version.ts';
import { Player } from './lesson-player.ts';

/** Time that an impatient reader spends on a step. */
const PACE_MS = 1_500;
const SHORT_MS = 300;

const versionsOf = ({ store }: CoreNode) => [...store.dump({ tombstones: true }).rows()].map(({ version }) => formatVersion(version));
const followersOf = ({ cluster }: Player) => cluster.core.nodes.filter((node) => node !== cluster.leader && node.isRunning);
const hasHole = ({ store }: CoreNode) => isNewer(store.head(), store.position().watermark);
const candidates = ({ shown }: Player) => shown.cluster?.nodes.flatMap((node) => node.candidacy?.kind ?? []);

test('waiting: the k-th fastest message decides, and the highest quorum stops with one node', async () => {
  const player = new Player(await readLesson('waiting'));
  player.next(SHORT_MS);
  // Both from the same writes. The delays alone give 4/3.
  expect(player.cost(4) / player.cost(3)).toBeGreaterThan(1.2);
  expect(player.cost(4) / player.cost(3)).toBeLessThan(1.5);
  const before = player.cost(4);
  player.pass(PACE_MS);
  player.next(12_000);
  expect(player.cost(4)).toBeGreaterThan(before);
  expect(player.cost(4)).toBeLessThan(1_000);
  player.next(12_000);
  expect(player.headline).toMatch(/^Every write waits for n6, the slowest: 200\d ms/);
  player.next(PACE_MS);
  expect(player.headline).toMatch(/^Every write fails: 5 followers must store it, and only 4 can\. .*lower the quorum to 4/);
});

test('holes: gaps come from different delays, and close when writes stop', async () => {
  const player = new Player(await readLesson('holes'));
  player.next(PACE_MS);
  let holes = 0;
  for (let look = 0; look < 20; look += 1) {
    player.pass(100);
    holes += followersOf(player).filter(hasHole).length;
  }
  expect(holes).toBeGreaterThan(70);
  player.next(2_100);
  expect(player.shown.cluster?.nodes.map(({ isEqual }) => isEqual)).toEqual(Array(6).fill(true));
  player.next(1_500);
  for (let look = 0; look < 20; look += 1) {
    player.pass(100);
    expect(followersOf(player).filter(hasHole)).toEqual([]);
    for (const { behind } of player.shown.cluster?.nodes.slice(1) ?? []) expect(Math.abs((behind ?? 0) - 5)).toBeLessThanOrEqual(1);
  }
});

test('quorum-1: acknowledged writes are lost, and with quorum 2 none is', async () => {
  const player = new Player(await readLesson('quorum-1'));
  const { cluster } = player;
  expect(player.cost(1)).toBeLessThan(10);
  player.next(PACE_MS);
  player.next(PACE_MS);
  expect(player.headline).toMatch(/Only n1 and n2 have the last (?:9|10|11) acknowledged writes/);
  const { feed, cluster: shown, nowMs } = player.shown;
  const lacked = [...(shown === null ? [] : lackedBy(feed, shown, nowMs))];
  expect(new Set(lacked.slice(2).map(([, lacks]) => lacks))).toEqual(new Set([Math.max(...lacked.map(([, lacks]) => lacks))]));
  player.next(PACE_MS);
  const lost = cluster.lost.map(({ version }) => formatVersion(version));
  expect(player.headline).toContain(`${lost.length} writes are lost, though the client was told “stored”. Only n1 and n2 had them`);
  expect(lost.length).toBeGreaterThanOrEqual(9);
  // They are on the disk of the dead leader, until it is back.
  const [n1, , n3] = cluster.core.nodes as [CoreNode, CoreNode, CoreNode];
  expect(versionsOf(n1)).toContain(lost.at(-1));
  player.next(PACE_MS + 3_000);
  for (const node of cluster.core.nodes) expect(versionsOf(node).filter((version) => lost.includes(version))).toEqual([]);
  expect(cluster.leader).toBe(n3);
  player.next(PACE_MS + 2_000);
  expect(player.cost(2)).toBeGreaterThan(2_000);
  player.next(PACE_MS);
  expect(candidates(player)).toEqual(Array(4).fill('safe'));
  cluster.act({ kind: 'promote', nodes: 'n4' }, () => undefined);
  player.pass(5_000);
  expect([cluster.leader?.id, cluster.lost.length]).toEqual(['n4', lost.length]);
});

test('cut-off: a partitioned leader acknowledges writes only with quorum 0', async () => {
  const player = new Player(await readLesson('cut-off'));
  const { cluster } = player;
  const [n1] = cluster.core.nodes as [CoreNode];
  player.next(SHORT_MS);
  expect([cluster.leader, player.headline]).toEqual([n1, expect.stringMatching(/^Every write fails/)]);
  player.pass(4_000);
  const next = cluster.leader as CoreNode;
  expect([next !== n1, n1.replica.leader?.isOpen, cluster.lost]).toEqual([true, true, []]);
  const own = versionsOf(n1).filter((version) => !versionsOf(next).includes(version));
  expect(own.length).toBeGreaterThan(0);
  player.next(PACE_MS + SHORT_MS);
  expect([n1.replica.leader, cluster.lost]).toEqual([null, []]);
  expect(versionsOf(n1).filter((version) => own.includes(version))).toEqual([]);
  player.next(PACE_MS + 6_000);
  expect([cluster.leader, cluster.lost]).toEqual([next, []]);
  expect(player.cost(0)).toBeLessThan(2);
  player.next(PACE_MS);
  expect(cluster.leader).toBe(n1);
  expect(cluster.lost.length).toBeGreaterThan(20);
});

test('takeover: a safe promotion needs N − k + 1 followers or the old leader', async () => {
  const player = new Player(await readLesson('takeover'));
  player.next(PACE_MS);
  expect(candidates(player)).toEqual(Array(5).fill('safe'));
  player.next(PACE_MS);
  expect(candidates(player)).toEqual(Array(4).fill('unsafe'));
  player.next(PACE_MS);
  expect(player.cluster.leader?.id).toBe('n1');
  player.next(PACE_MS);
  player.next(PACE_MS);
  expect(candidates(player)).toEqual(Array(4).fill('safe'));
  expect(player.cluster.lost).toEqual([]);
});

test('all five come along, in the order of their numbers, and each is short enough for a phone', () => {
  expect(allLessons().map(({ name }) => name)).toEqual(['waiting', 'holes', 'quorum-1', 'cut-off', 'takeover']);
  for (const { steps } of allLessons()) for (const { say, look } of steps) expect(Math.max(say.length, look.length)).toBeLessThan(400);
});

const LESSON = `title: Mine
cluster: followers=2 quorum=1
steps:
  - say: Two followers.
    ask: How many?
    answers: [1, 2]
    right: 2
    do: [kill leader]
    look: There.
`;

test('the lesson in docs/teaching.md can be typed as it stands there', () => {
  const [, example = ''] = /```yaml\n(.*?)```/s.exec(readFileSync(join(packageRoot, 'docs/teaching.md'), 'utf8')) ?? [];
  const lesson = parseLesson('mine', example);
  if (!lesson.ok) throw new Error(lesson.message);
  const player = new Player(lesson.value);
  const before = player.cost(2);
  player.next(12_000);
  expect(player.cost(2)).toBeGreaterThan(before);
  expect(player.cost(2)).toBeLessThan(100);
});

test('a lesson of a few lines is enough', () => {
  const [step] = [{ say: 'Two followers.', ask: 'How many?', answers: ['1', '2'], right: 2, do: ['kill leader'], look: 'There.' }];
  expect(parseLesson('mine', LESSON)).toEqual({
    ok: true,
    value: { name: 'mine', title: 'Mine', cluster: 'followers=2 quorum=1', steps: [step] },
  });
});

test.each([
  ['kill leader', 'kill n4', 'steps.0.do.0 (line 8): expected a node from n1 to n3, got "kill n4"'],
  ['Two followers.', 'Note: two.', 'line 4: expected quotes around a text that contains a colon'],
  ['right: 2', 'right: 3', 'steps.0.right (line 7): expected the number of one of the answers, got 3'],
  ['quorum=1', 'quorum=3', 'cluster (line 2): expected a quorum from 0 to 2, got "followers=2 quorum=3"'],
  ['    ask: How many?\n', '', 'steps.0.ask (line 4): expected a text, got nothing'],
  ['look:', 'see:', 'steps.0.see (line 9): expected no field of this name, got "see"'],
])('a lesson with a mistake says where it is: %s → %s', (right, wrong, message) => {
  expect(parseLesson('mine', LESSON.replace(right, wrong))).toEqual({ ok: false, message: expect.stringContaining(message) });
});
