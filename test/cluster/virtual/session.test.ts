import { expect, test } from 'vitest';
import { formatRun, parseRun } from '../../../src/cluster/virtual/run-text.ts';
import { TimedCluster } from '../../../src/cluster/virtual/timed-cluster.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { play, randomRun, readRun, storedIn } from './random-run.ts';

const SEEDS = Array.from({ length: 10 }, (_, seed) => seed);

test('a run has the same end, however its time was cut into pieces, and after going back', () => {
  const ends = new Set<string>();
  for (const seed of SEEDS) {
    const run = readRun(randomRun(seed));
    const prng = new Prng(seed);
    const whole = play(run);
    ends.add(storedIn(whole));
    const inPieces = play(run, () => prng.next() * 100);
    expect(storedIn(inPieces), randomRun(seed)).toBe(storedIn(whole));
    const then = storedIn(play({ ...run, untilMs: 1_500 }));
    inPieces.rewind(1_500);
    inPieces.advanceTo(1_500);
    expect(storedIn(inPieces), randomRun(seed)).toBe(then);
    inPieces.advanceTo(run.untilMs);
    expect(storedIn(inPieces), randomRun(seed)).toBe(storedIn(whole));
  }
  expect(ends.size).toBe(SEEDS.length);
});

test('going back again and again computes only the last minutes again, however long the run is', () => {
  const run = readRun('followers=2 rate=1 until=900000');
  const session = play(run);
  session.follow(() => true);
  for (const atMs of [840_000, 780_000, 720_000]) {
    session.rewind(atMs);
    expect(atMs - session.now).toBeLessThan(240_000);
    session.advanceTo(atMs);
    expect(storedIn(session)).toBe(storedIn(play({ ...run, untilMs: atMs })));
  }
});

test('the clusters for going back advance only while there is time', () => {
  const session = play(readRun('followers=2 until=300000'));
  session.follow(() => false);
  session.rewind(290_000);
  expect(session.now).toBe(0);
});

test('a run survives its text, with what was done by hand', () => {
  const session = play(readRun(randomRun(3)));
  session.act({ kind: 'kill', nodes: 'n1' }, () => undefined);
  session.step();
  session.act({ kind: 'restart', nodes: 'n1' }, () => undefined);
  session.advanceTo(session.now + 1_234.5);
  const text = formatRun({ settings: session.settings, deeds: session.deeds, untilMs: session.now });
  expect(storedIn(play(readRun(text)))).toBe(storedIn(session));
});

test('what was done after a moment is forgotten when something else is done there', () => {
  const session = play(readRun('followers=2 until=3000\n1000 kill n2\n2000 kill n3'));
  session.rewind(1_500);
  session.advanceTo(1_500);
  session.act({ kind: 'restart', nodes: 'n2' }, () => undefined);
  session.advanceTo(3_000);
  expect(session.cluster.core.nodes.map(({ isRunning }) => isRunning)).toEqual([true, true, true]);
});

test('with quorum 1, an acknowledged write is lost with the two nodes that have it, and only by force', () => {
  const { settings } = readRun('followers=5 quorum=1 delay=2000,n2=5 rate=10');
  const cluster = new TimedCluster(settings);
  cluster.advanceTo(5_000);
  for (const nodes of ['n1', 'n2']) cluster.act({ kind: 'kill', nodes }, () => undefined);
  const answers: string[] = [];
  cluster.act({ kind: 'promote', nodes: 'n3' }, (outcome) => answers.push(outcome.ok ? 'ok' : outcome.error));
  cluster.advanceTo(7_000);
  expect([answers, cluster.lost]).toEqual([['not_lossless'], []]);
  cluster.act({ kind: 'promote', nodes: 'n3', isForced: true }, (outcome) => answers.push(outcome.ok ? 'ok' : outcome.error));
  cluster.advanceTo(9_000);
  expect(answers).toEqual(['not_lossless', 'ok']);
  // Ten writes a second, of which those of two seconds were on their way to all others.
  expect(cluster.lost.length).toBeGreaterThanOrEqual(19);
  expect(cluster.lost.length).toBeLessThanOrEqual(21);
});

test.each([
  ['followers=32', 'expected followers from 1 to 31, got "32"'],
  ['followers=31 colour=red', 'got "colour"'],
  ['followers=1 quorum=2', 'expected a quorum from 0 to 1, got 2'],
  ['delay=<b>', 'expected a delay'],
  ['colour=red', 'expected followers, quorum, failover, rate, seed, until or delay, got "colour"'],
  ['followers=2\nkill n1', 'expected a time in ms, in order, and a command, like "5000 kill n1", got "kill n1"'],
  ['followers=2\n5 rm -rf /', 'expected a command like `kill n1`'],
  ['followers=2\n5 kill n4', 'expected a node from n1 to n3, got "n4"'],
  ['delay=5,n99=1', 'expected a node from n1 to n6, got "n99"'],
  ['failover=1s', 'expected failover in ms, from 0 to 60000, got "1s"'],
  ['x'.repeat(30_000), 'expected a run of at most 20,000 characters, got 30000'],
])('a link that holds %s is refused with a sentence', (text, message) => {
  expect(parseRun(text)).toMatchObject({ ok: false, message: expect.stringContaining(message) });
});
