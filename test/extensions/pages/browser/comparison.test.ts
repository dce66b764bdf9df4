/** Holds what the comparison, the headline and the list of quorums say against the writes of the continued run. */
import { type ComponentChild, isValidElement, toChildArray } from 'preact';
import { expect, test } from 'vitest';
import { comparison } from '../../../../src/extensions/pages/browser/comparison.ts';
import { type Run, simulateAgain, withQuorum } from '../../../../src/extensions/pages/browser/replay.ts';
import { type Controls, type ShownWithCluster, shownOf } from '../../../../src/extensions/pages/browser/shown.ts';
import { type Feed, FIRST_STATE, type Replay } from '../../../../src/extensions/pages/browser/state.ts';
import { PlaygroundSession } from '../../../../src/extensions/pages/simulation/session.ts';
import { readRun } from '../simulation/random-run.ts';

const UNTIL_MS = 9_600;
/** The cluster, the nodes that fail with the leader, and the price of each quorum from 2 to 5. */
const RUNS = [
  [
    'followers=5 delay=2000,n2=5',
    ['n2'],
    [
      /^200\d instead of [56](\.\d)? ms/,
      /^200\d instead of/,
      /until a node returns, because only 3 followers are left/,
      /until 2 nodes return/,
    ],
  ],
  [
    'followers=5 delay=25000,n2=5,n4=2000',
    ['n2'],
    [/delays exceed the timeout of 5000 ms/, /delays exceed/, /until a node returns/, /until 2 nodes return/],
  ],
  ['followers=6 delay=2000,n2=5,n4=5', ['n2', 'n4'], [/^$/, /^200\d instead of/, /until a node returns/, /until 2 nodes return/]],
] as const;

function feedOf(run: Run): Feed {
  const replaying = simulateAgain(run, 'test', UNTIL_MS);
  for (;;) {
    const next = replaying.next();
    if (next.done) return next.value;
  }
}

function shownWith(feed: Feed, replay: Replay | null): ShownWithCluster {
  return shownOf({ ...FIRST_STATE, feed, held: feed, isStill: true, replay }, feed.atMs, 'simulated') as ShownWithCluster;
}

/** Returns how many of three further writes are acknowledged, and how many acknowledged writes the run has lost. */
function continued({ settings, actions }: Run): { readonly acknowledged: number; readonly lost: number } {
  const session = new PlaygroundSession(settings, actions);
  session.advanceTo(UNTIL_MS);
  session.act({ kind: 'rate', rate: 0 }, () => undefined);
  const outcomes: boolean[] = [];
  for (let sent = 0; sent < 3; sent += 1) session.act({ kind: 'write' }, ({ ok }) => void outcomes.push(ok));
  session.advanceTo(UNTIL_MS + 6_000);
  return { acknowledged: outcomes.filter(Boolean).length, lost: session.cluster.lost.length };
}

function childrenOf(node: ComponentChild): ComponentChild[] {
  return isValidElement(node) ? toChildArray(node.props.children) : [];
}

function textOf(node: ComponentChild): string {
  return isValidElement(node) ? childrenOf(node).map(textOf).join('') : `${node}`;
}

function headingsIn(node: ComponentChild): string[] {
  return isValidElement(node) && node.type === 'h2' ? [textOf(node)] : childrenOf(node).flatMap(headingsIn);
}

test.for(RUNS)('with %s and the failure of %s, the comparison is true at every quorum', ([cluster, failed, prices]) => {
  const kills = ['n1', ...failed].map((id) => `7000 kill ${id}`).join('\n');
  const run = readRun(`${cluster} quorum=1 rate=2 seed=1\n${kills}\n9000 promote n3 --force`);
  const first = feedOf(run);
  for (const [index, price] of prices.entries()) {
    const quorum = 2 + index;
    const other = withQuorum(run, quorum);
    const feed = feedOf(other);
    const said = comparison(shownWith(first, { quorum, part: 1, feed }), { adopt: null } as Controls) ?? expect.fail('nothing is compared');
    const { acknowledged, lost } = continued(other);
    const text = `${said.finding} ${said.reason}`;
    expect(/The price: (.*)/.exec(text)?.[1] ?? '', text).toMatch(price);
    expect(text.includes('loses nothing'), text).toBe(lost === 0);
    expect([0, 3]).toContain(acknowledged);
    if (lost === 0)
      expect([text.includes('can write again'), text.includes('no write succeeds')], text).toEqual([acknowledged > 0, acknowledged === 0]);
    const panel = headingsIn(said.picture)[1];
    expect(panel).toMatch(acknowledged === 0 ? /followers: no write succeeds now$/ : /followers: [\d.]+ ms per write$/);
    const { headline, costs } = shownWith(feed, null);
    expect(`${headline.finding} ${headline.reason}`.includes('Every write fails'), headline.finding).toBe(acknowledged === 0);
    expect(costs[quorum]?.isPossible).toBe(acknowledged > 0);
  }
});
