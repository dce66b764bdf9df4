/** What the lessons claim is true: each is played on a cluster of virtual time, and its claims are held against the data and against what the page says. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { CoreNode } from '../../../../src/cluster/simulation/stepped-cluster.ts';
import { earlierWayOut } from '../../../../src/extensions/pages/browser/headline.ts';
import { changeOf } from '../../../../src/extensions/pages/browser/lesson-change.ts';
import { responseOf, runStep, sessionAt } from '../../../../src/extensions/pages/browser/lesson-run.ts';
import { progressOf } from '../../../../src/extensions/pages/browser/state.ts';
import { allLessons, parseLesson, readLesson } from '../../../../src/extensions/pages/lesson-files.ts';
import { formatVersion, isNewer } from '../../../../src/store/core/version.ts';
import { columnsText, type PlayedStep, playLesson } from './lesson-player.ts';
import { after, clusterLine, makeNode, NODES } from './lines.ts';

const versionsOf = ({ store }: CoreNode) => [...store.dump({ tombstones: true }).rows()].map(({ version }) => formatVersion(version));
const hasGap = ({ store }: CoreNode) => isNewer(store.head(), store.position().watermark);
const cost = ({ shown }: PlayedStep, quorum: number) => shown.costs[quorum]?.measuredMs ?? Number.NaN;
const promotions = (count: number, kind: string) => (step: PlayedStep) =>
  expect(step.shown.cluster.nodes.flatMap((node) => node.candidacy?.kind ?? [])).toEqual(Array(count).fill(kind));
const holdersOfLost = ({ cluster: { core, lost } }: PlayedStep) =>
  core.nodes.filter((node) => lost.some(({ version }) => versionsOf(node).includes(formatVersion(version)))).map(({ id }) => id);
const leaders = ({ cluster }: PlayedStep) => cluster.core.nodes.filter(({ replica }) => replica.leader?.isOpen).map(({ id }) => id);

/** Words of a step's explanation, and what the page must show beside them. `columnsText` has the notation of the columns. */
type Claim = readonly [words: string, headline: RegExp, columns: RegExp, check?: (step: PlayedStep) => void];

const CLAIMS: Readonly<Record<string, readonly Claim[]>> = {
  waiting: [
    [
      'fourth fastest of five',
      /^A write waits for 4 of 5 followers: 6\d\d ms on/,
      /^(✓123456 )+(✓\d{5} )+\?/,
      (step) => expect(cost(step, 4) / cost(step, 3)).toBeCloseTo(4 / 3, 0.6),
    ],
    ['No write waits for n6', /^A write waits for 4 of 5 followers: [78]\d\d ms on/, /✓12345 /],
    ['waits for the slowest', /^Every write waits for n6, the slowest: 200\d ms/, /^(✓123456 )+\?12345 /],
    ['every write fails', /^Every write fails: 5 followers must store it, and only 4 can/, /!12345 [^✓]*$/],
  ],
  holes: [
    [
      'an empty square between filled ones',
      /^A write waits/,
      /([2-6])\d* \D(?!\d*\1)\d+ .*\1/,
      ({ cluster }) => expect(cluster.core.nodes.some(hasGap)).toBe(true),
    ],
    [
      'all squares are filled',
      /^A write waits/,
      /^(✓123456 ?)+$/,
      ({ shown }) => expect(shown.cluster.nodes.every(({ isEqual }) => isEqual)).toBe(true),
    ],
    [
      'exactly the writes of the last second',
      /: 100\d ms on/,
      /^(✓123456 )+(\?1 ?){5}$/,
      ({ cluster }) => expect(cluster.core.nodes.some(hasGap)).toBe(false),
    ],
  ],
  'quorum-1': [
    ['lack about 10 writes', /: [56](\.\d)? ms on/, /^(✓123456 )+(✓12 ?){5,11}$/],
    ['only n1 and n2 have the write', /Only n1 and n2 have the last 1[01] acknowledged/, /(✓12 ?){5,11}$/],
    [
      'about 10 acknowledged writes are lost',
      /^1[01] writes are lost/,
      /(✗12 ){5}/,
      (step) => expect(holdersOfLost(step)).toEqual(['n1', 'n2']),
    ],
    ['squares below each ✗ are empty', /^A write waits for 1 of 5/, /(✗ ){5}/, (step) => expect(holdersOfLost(step)).toEqual([])],
    ['2 seconds away', /^A write waits for 2 of 5 followers: 200\d ms on/, /^(✓123456 )+(\?23 ?)+$/],
    ['one is on a node that is still running', /no acknowledged write is lost/, /^(✓123456 )+(!23 ?)+$/, promotions(4, 'safe')],
  ],
  'cut-off': [
    [
      'the client gets an error (!)',
      /^n3 leads now, and no acknowledged/,
      /(!1 ){4}✓[2-6]/,
      (step) => expect(leaders(step)).toEqual(['n1', 'n3']),
    ],
    [
      'squares below each ! are empty',
      /n1 follows it now/,
      /(! ){3}✓123456/,
      ({ cluster, shown }) => {
        const failed = shown.feed.writes.filter(({ ended }) => ended === 'quorum_not_met').map(({ version }) => version);
        const kept = cluster.core.nodes.flatMap(versionsOf).filter((version) => failed.includes(version));
        expect([failed.length > 5, kept, cluster.lost]).toEqual([true, [], []]);
      },
    ],
    ['no other node receives it', /^n3 is cut off, and acknowledges/, /(✓3 ?){8}$/],
    [
      'Only the old leader had them',
      /^\d+ writes are lost.* Only n3 had them/,
      /(✗3 ){6}/,
      (step) => expect(holdersOfLost(step)).toEqual(['n3']),
    ],
  ],
  takeover: [
    ['on at least one of them', /no acknowledged write is lost/, /^(✓1\d+ ?|!1 ?)+$/, promotions(5, 'safe')],
    ['refuses the promotion', /^No leader/, /✓/, promotions(4, 'unsafe')],
    ['old leader has all acknowledged writes', /^n1 leads again, and no acknowledged/, /^([✓?!]1\d* ?)+$/],
    ['two followers have each write', /^A write waits for 2 of 5/, /^(✓\d{3,} ?|\?\d+ ?)+$/],
    ['on at least one of them', /no acknowledged write is lost/, /^(✓1[2-5]\d+ ?|!\d+ ?)+$/, promotions(4, 'safe')],
  ],
  // Write number n has the value n, and the writes use five keys in turn.
  'stale-read': [
    ['the square of n6 is empty', /^Stale read: n6 returns b = 56, and the leader has b = 61\./, /✓12$/],
    ['same value as the leader', /^n2 returns b = 61, and the leader has b = 61\..* n2 has this write, so/, /✓12$/],
    ['waited for n2, n3 and n4', /^Stale read: n6 returns c = 57, and the leader has c = 62\./, /✓1234$/],
    ['even n6 returns the new value', /^n6 returns d = 63, and the leader has d = 63\./, /✓123456$/],
  ],
};

test.for(allLessons())('each step of $name pauses at a picture that shows what its text says, on a phone, too', (lesson) => {
  const claims = CLAIMS[lesson.name] ?? [];
  expect(claims).toHaveLength(lesson.steps.length);
  let at = 0;
  for (const step of playLesson(lesson)) {
    const [words, headline, columns, check] = claims[at] as Claim;
    const { shown, isPaused, responses } = step;
    expect(lesson.steps[at++]?.look).toContain(words);
    expect.soft([isPaused, changeOf(shown.state), responses.filter(({ answer }) => !answer.ok)], words).toEqual([true, null, []]);
    expect.soft(`${shown.headline.finding} ${shown.headline.reason}`, words).toMatch(headline);
    for (const count of [10, 14, 20]) expect.soft(columnsText(shown, count), words).toMatch(columns);
    check?.(step);
  }
});

test('the lesson about quorum 1 offers the comparison of its loss at every later step', async () => {
  const offers = [...playLesson(await readLesson('quorum-1'))].map(({ shown }) => earlierWayOut(shown));
  const [, , loss] = offers;
  expect(offers).toEqual([null, null, ...Array(4).fill({ quorum: 2, atMs: expect.closeTo(loss?.atMs ?? 0, -1) })]);
});

test('without `pause_after`, time pauses only after a loss, and the next step waits for a failover', async () => {
  const lesson = await readLesson('cut-off');
  const session = sessionAt(lesson, 0);
  const ends = lesson.steps.map(({ pauseAfterMs: _, ...step }) => [runStep(session, step).isPaused, session.cluster.leader?.id]);
  expect(ends).toEqual([
    [false, 'n3'],
    [false, 'n3'],
    [false, 'n3'],
    [true, 'n1'],
  ]);
});

test('a step without `pause_after` waits for a slow failover, too', () => {
  const step = { say: '', ask: '', answers: [], right: 0, do: ['kill leader'], look: '' };
  const session = sessionAt({ name: 'slow', title: 'Slow', cluster: 'failover=8000', steps: [step] }, 1);
  expect(session.cluster.leader).not.toBeNull();
});

test.for([
  [0, {}, null],
  [1, { leader: null, away: { n1: 'stopped' } }, null],
  [1, { leader: 'n2', away: { n1: 'stopped' } }, 'n2 as its last leader, but the text assumes n1 as its last leader'],
  [0, { leader: null, away: { n1: 'stopped' } }, 'n1 down, but the text assumes no node down'],
  [0, { away: { n3: 'paused' } }, 'n3 paused, but the text assumes no node paused'],
  [0, { away: { n3: 'cut off' } }, 'a partition, but the text assumes no partition'],
  [0, { quorum: 4 }, 'quorum 4, but the text assumes quorum 1'],
  [
    0,
    { nodes: NODES.map((id) => makeNode(id, { delay: { kind: 'constant', value: 5 } })) },
    'a delay of 5 ms to n2, but the text assumes a delay of 0-1000 ms to n2',
  ],
] as const)('a lesson names the difference between its text and the cluster: case %#', async ([at, changes, difference]) => {
  const progress = progressOf(await readLesson('takeover'), at);
  const state = after(clusterLine(1_000, { quorum: 1, ...changes }), { kind: 'set', change: { progress } });
  expect(changeOf(state)).toBe(difference && `The cluster was changed: it has ${difference}.`);
});

test('all six come along, in the order of their numbers, and each is short enough for a phone', () => {
  expect(allLessons().map(({ name }) => name)).toEqual(['waiting', 'holes', 'quorum-1', 'cut-off', 'takeover', 'stale-read']);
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
  const [step] = playLesson(lesson.value);
  // Of delays from 0 to 100 ms, the second of three takes 50 ms on average, and the second of two 67 ms.
  expect(cost(step as PlayedStep, 2)).toBeGreaterThan(55);
  expect(cost(step as PlayedStep, 2)).toBeLessThan(100);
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
  [
    'look:',
    'pause_after: 3\n    look:',
    'steps.0.pause_after (line 9): expected a duration of at most 60s with its unit, like 500ms or 3s, got 3',
  ],
  ['look:', 'pause_after: 2m\n    look:', 'expected a duration of at most 60s'],
  ['kill leader', 'get a --node n2', 'expected a node and no key, like `get --node n2`'],
  ['kill leader', 'get --node n2, put', 'expected `get` as the last action'],
  ['kill leader]', 'get --node n2]\n    pause_after: 1s', 'expected no later pause'],
  ['kill leader', 'network --delay n9=5', 'expected a node from n1 to n3'],
  ['kill leader', 'network --delay n2=5 --node n3', 'expected one delay for n3'],
  ['look:', 'see:', 'steps.0.see (line 9): expected no field of this name, got "see"'],
])('a lesson with a mistake says where it is: %s → %s', (right, wrong, message) => {
  expect(parseLesson('mine', LESSON.replace(right, wrong))).toEqual({ ok: false, message: expect.stringContaining(message) });
});

test('a write that waits at a paused leader keeps its own key and value, and so does the one before it', () => {
  const session = sessionAt({ name: '', title: '', cluster: 'followers=2 quorum=1 delay=2000 rate=0', steps: [] }, 0);
  const commands: (string | null)[] = [];
  const write = { kind: 'write' } as const;
  const put = () => session.act(write, (outcome) => commands.push(responseOf(session.cluster, write, outcome).command));
  put();
  session.act({ kind: 'pause', nodes: 'n1' }, () => {});
  put();
  session.act({ kind: 'resume', nodes: 'n1' }, () => {});
  session.advanceTo(session.now + 4_000);
  expect(commands).toEqual(['kvctl put b 1', 'kvctl put c 2']);
});
