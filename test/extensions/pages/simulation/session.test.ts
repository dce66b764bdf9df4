/** Runs are written as in a link to the playground (session-text.ts): a line of settings, then one line of `TIME_MS COMMAND` per action. */
import { expect, test } from 'vitest';
import { formatRun, parseRun } from '../../../../src/extensions/pages/simulation/session-text.ts';
import { TimedCluster } from '../../../../src/extensions/pages/simulation/timed-cluster.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import { command } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { play, randomRun, readRun, storedIn } from './random-run.ts';

const SEEDS = Array.from({ length: 4 }, (_, seed) => seed);

test('the stored data depend neither on the size of the time steps nor on a rewind', () => {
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

test('repeated rewinds of a long run replay only its last minutes', () => {
  const run = readRun('followers=1 rate=1 until=400000');
  const session = play(run);
  session.follow(() => true);
  for (const atMs of [340_000, 280_000]) {
    session.rewind(atMs);
    expect(atMs - session.now).toBeLessThanOrEqual(140_000);
    session.advanceTo(atMs);
    expect(storedIn(session)).toBe(storedIn(play({ ...run, untilMs: atMs })));
  }
});

test('without idle time for checkpoints, a rewind replays from the start', () => {
  const session = play(readRun('followers=1 rate=0 until=80000'));
  session.follow(() => false);
  session.rewind(75_000);
  expect(session.now).toBe(0);
});

test('a session round-trips through its text form, including manual actions', () => {
  const session = play(readRun(randomRun(3)));
  session.act({ kind: 'kill', nodes: 'n1' }, () => undefined);
  session.step();
  session.act({ kind: 'restart', nodes: 'n1' }, () => undefined);
  session.advanceTo(session.now + 1_234.5);
  const text = formatRun({ settings: session.settings, actions: session.actions, untilMs: session.now });
  expect(storedIn(play(readRun(text)))).toBe(storedIn(session));
});

test('an action after a rewind discards the later actions', () => {
  const session = play(readRun('followers=2 until=3000\n1000 kill n2\n2000 kill n3'));
  session.rewind(1_500);
  session.advanceTo(1_500);
  session.act({ kind: 'restart', nodes: 'n2' }, () => undefined);
  session.advanceTo(3_000);
  expect(session.cluster.core.nodes.map(({ isRunning }) => isRunning)).toEqual([true, true, true]);
});

/** Returns the outcomes of the actions and the final state; for a run without `until`, only its canonical text. */
function simulate(input: string): string {
  const run = parseRun(input);
  if (!run.ok) return run.message;
  const { settings, actions, untilMs } = run.value;
  if (untilMs === 0) return formatRun(run.value);
  const cluster = new TimedCluster(settings);
  const outcomes: string[] = [];
  for (const { atMs, action } of actions) {
    cluster.advanceTo(atMs);
    cluster.act(action, (outcome) => {
      const what = `${action.kind} from ${atMs} to ${Math.round(cluster.now)} ms`;
      if (!outcome.ok) outcomes.push(`${what}: ${outcome.error}, ${outcome.message}`);
      else if (action.kind === 'read') outcomes.push(JSON.stringify(cluster.reading));
      else if (outcome.written) outcomes.push(`${what}: version ${outcome.version} sets ${outcome.written.key} = ${outcome.written.value}`);
      else if (cluster.now > atMs) outcomes.push(what);
    });
  }
  cluster.advanceTo(untilMs);
  const { leader, lost, lostBefore, refused, candidacies, isAsking, core } = cluster;
  const errors = Map.groupBy(refused, ({ error, endedMs }) => `${error} after ${Math.round(endedMs / 100) / 10} s`);
  const facts = [
    `${leader?.id ?? 'no node'} leads${isAsking ? ', dry runs of promotions are pending' : ''}`,
    ...[...candidacies].map(([id, { kind }]) => `promotion of ${id}: ${kind}`),
    ...(lost.length === 0 ? [] : [`lost writes: ${lost.length - lostBefore}, ${lostBefore} earlier`]),
    ...[...errors].map(([error, { length }]) => `writes that failed with ${error}: ${length}`),
    ...core.nodes.map(
      ({ id, store }) =>
        `${id}${cluster.isCut(id) ? ' (cut off)' : ''} stores ${JSON.stringify(Object.fromEntries([...'abcde'].map((key) => [key, store.get(key)?.value])))}`,
    ),
  ];
  return [...outcomes, ...facts].join('\n');
}

goldenTests(import.meta, () => ({ commands: { run: command({ body: 'required', run: ({ body }) => simulate(body) }) } }));
