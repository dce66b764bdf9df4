/** Plays random writes and faults in the simulation, and compares the squares of the page with the stores of the nodes. */
import { expect, test } from 'vitest';
import { type CoreNode, processOf } from '../../../../src/cluster/simulation/stepped-cluster.ts';
import { type Column, holdersAt, nearestEvent } from '../../../../src/extensions/pages/browser/matrix.ts';
import { type Feed, FIRST_STATE, feedAt, step } from '../../../../src/extensions/pages/browser/state.ts';
import { WatchedSession } from '../../../../src/extensions/pages/browser/watched-session.ts';
import { parseAction } from '../../../../src/extensions/pages/model/action-text.ts';
import { roundUp } from '../../../../src/extensions/pages/model/write-evidence.ts';
import { PlaygroundSession } from '../../../../src/extensions/pages/simulation/session.ts';
import { parseRun } from '../../../../src/extensions/pages/simulation/session-text.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import type { KvRecord } from '../../../../src/store/core/record.ts';
import { formatVersion, isNewer } from '../../../../src/store/core/version.ts';
import { consecutiveSeeds, fewOrAll } from '../../../support/seeds.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];

function columnsAt(feed: Feed, nowMs: number): Column[] {
  const { clusters, writes } = feedAt(feed, nowMs);
  const cluster = clusters.at(-1)?.cluster;
  return cluster ? writes.map(holdersAt(cluster, nowMs)) : [];
}

const textOf = ({ write, fate, has }: Column): string => `${write.version} ${fate} ${NODES.filter((_, index) => has[index])}`;

/** A run that the page observes, and the truth about it. */
function watch(random: Prng, seed: number) {
  const pick = <T>(items: readonly T[]): T => items[random.int(items.length)] as T;
  const delay = pick(['0-1000', '1500,n2=5', '0-50', '4000,n2=5,n3=0-300']);
  const run = parseRun(
    `followers=4 quorum=${pick([0, 1, 1, 2])} delay=${delay} failover=${pick([0, 0, 1000])} rate=${pick([1, 4])} seed=${seed}`,
  );
  const session = new PlaygroundSession(run.ok ? run.value.settings : expect.fail(run.message));
  const { cluster } = session;
  const records = new Map<string, KvRecord>();
  cluster.core.watchers.push((_node, effect) => {
    if (effect.t === 'persist') for (const record of effect.records) records.set(formatVersion(record.version), record);
  });
  /** Returns null if the node has overwritten the write, so that its store no longer tells. */
  const has = ({ store }: CoreNode, version: string): boolean | null => {
    const record = records.get(version);
    const stored = record && store.get(record.key)?.version;
    if (!record || !stored || isNewer(record.version, stored)) return false;
    if (formatVersion(stored) === version) return true;
    const isLost = cluster.lost.some((write) => formatVersion(write.version) === version);
    return isLost && stored.epoch > record.version.epoch ? false : null;
  };
  const seen = { state: FIRST_STATE, early: [] as string[] };
  const responses = new Map<string, string | null>();
  new WatchedSession(session, 'test', (lines) => {
    seen.state = lines.reduce(step, seen.state);
    const columns = columnsAt(seen.state.feed, session.now);
    for (const column of columns) {
      // A node that is down or paused has what it had then, but the page has not observed that.
      const lacking = cluster.core.nodes.filter(
        (node, index) => processOf(node) === 'running' && column.has[index] && has(node, column.write.version) === false,
      );
      seen.early.push(...lacking.map(({ id }) => `at ${session.now}, ${id} lacks ${textOf(column)}`));
      const error = responses.get(column.write.version);
      const isMarkTrue = {
        failed: typeof error === 'string',
        acknowledged: error === null,
        unknown: error === null,
        lost: error === null,
        waits: error === undefined,
        unobserved: true,
      };
      if (!isMarkTrue[column.fate]) seen.early.push(`at ${session.now}, the response ${error} contradicts ${textOf(column)}`);
    }
  });
  const { onReport } = session;
  session.onReport = (report) => {
    if (report.response !== null) responses.set(report.version, report.response.error);
    onReport(report);
  };
  const act = (text: string, waitMs: number): void => {
    const action = parseAction(text);
    session.act(action.ok ? action.value : expect.fail(action.message), () => undefined);
    session.advanceTo(session.now + waitMs);
  };
  return { session, seen, has, act, pick };
}

test.for(consecutiveSeeds(fewOrAll(8, 100)))('no square or mark is early, and each equals the truth in the end (seed %i)', (seed) => {
  const random = new Prng(seed);
  const { session, seen, has, act, pick } = watch(random, seed);
  const { cluster } = session;
  session.advanceTo(3_000);
  for (let faults = 0; faults < 14; faults += 1) {
    const node = pick(NODES);
    const failure = [`${pick(['kill', 'partition'])} ${cluster.lastLeader.id}`, `promote ${node}${pick(['', ' --force', ' --force'])}`];
    const others = ['kill', 'restart', 'restart', 'pause', 'resume', 'partition', 'heal', 'heal'].map((kind) => [`${kind} ${node}`]);
    for (const text of pick([failure, failure, ...others, ['put']])) act(text, 1 + random.int(1_500));
  }
  session.act({ kind: 'rate', rate: 0 }, () => undefined);
  for (const node of cluster.core.nodes) for (const kind of ['heal', node.isRunning ? 'resume' : 'restart']) act(`${kind} ${node.id}`, 1);
  session.advanceTo(session.now + 12_000);
  for (const id of NODES) if (cluster.leader === null) act(`promote ${id} --force`, 1_000);
  session.advanceTo(session.now + 15_000);
  expect(seen.early).toEqual([]);

  const { feed } = seen.state;
  const lost = new Set(cluster.lost.map(({ version }) => formatVersion(version)));
  const columns = columnsAt(feed, session.now);
  expect(columns.length).toBeGreaterThan(0);
  for (const column of columns) {
    const { write, fate } = column;
    const isAcknowledged = write.ended === 'ok';
    if (isAcknowledged) expect(fate, textOf(column)).toBe(lost.has(write.version) ? 'lost' : 'acknowledged');
    // Nothing tells whether the last leader ever had a failed write that is overwritten.
    const truth = cluster.core.nodes.map((node, index) => has(node, write.version) ?? (isAcknowledged || column.has[index]));
    expect(column.has, textOf(column)).toEqual(truth);
  }
});

test.for(consecutiveSeeds(fewOrAll(1, 5)))(
  'a run that is computed up to a moment gives the picture of a step back to it (seed %i)',
  (seed) => {
    const run = parseRun(
      `followers=4 quorum=1 delay=0-1500,n2=5 rate=4 seed=${seed}\n1000 kill n5\n2000 restart n5\n3000 kill n1\n3000 kill n2\n3300 promote n3 --force\n4000 restart n1`,
    );
    const { settings, actions } = run.ok ? run.value : expect.fail(run.message);
    const feedUntil = (toMs: number): Feed => {
      const watched = new WatchedSession(new PlaygroundSession(settings, actions), 'test');
      while (watched.compute(toMs));
      watched.look();
      return watched.history().reduce(step, FIRST_STATE).feed;
    };
    const whole = feedUntil(7_000);
    let moments = 0;
    for (let nowMs = nearestEvent(whole, 1, 7_000, -1); nowMs !== null; nowMs = nearestEvent(whole, 1, nowMs, -1)) {
      const linkedMs = roundUp(nowMs);
      expect(columnsAt(feedUntil(linkedMs), linkedMs).map(textOf), `at ${nowMs}`).toEqual(columnsAt(whole, nowMs).map(textOf));
      moments += 1;
    }
    expect(moments).toBeGreaterThan(50);
  },
);
