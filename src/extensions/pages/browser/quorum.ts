/** The write quorums below each other: what each one costs, and what it means when nodes fail. A click sets it. */
import type { VNode } from 'preact';
import { majorityOf } from '../../../lib/majority.ts';
import { count } from '../../../lib/text.ts';
import { percent } from '../../../lib/units.ts';
import type { Cost } from './costs.ts';
import { button, el } from './element.ts';
import { ms } from './milliseconds.ts';
import type { Controls, ShownWithCluster } from './shown.ts';
import { followersOf, isQuestionOpen } from './state.ts';
import { NOTABLE_SHARE } from './write-outlook.ts';

/** More quorums stand side by side, and only the chosen one has its facts. */
const MAX_ROWS = 8;
/** How often the dashboard reads the followers' lag. */
const LAG_POLL_MS = 1_000;

/** The columns beside the latency. */
const FACTS = [
  ['copies', 'copies of a write'],
  ['mayBeDown', 'followers that may be down'],
  ['safeFailoverAfter', 'safe failover after … failures'],
] as const satisfies readonly (readonly [keyof Cost, string])[];

export function quorums(shown: ShownWithCluster, controls: Controls): VNode {
  const { costs } = shown;
  const chosen = costs[shown.cluster.quorum];
  return el(
    'section',
    { class: `quorums${costs.length > MAX_ROWS ? ' many' : ''}`, 'aria-label': 'Write quorum' },
    el('h2', { title: 'This number is the write quorum. The leader does not count.' }, 'wait for how many followers?'),
    el(
      'p',
      { class: 'heads', 'aria-hidden': 'true' },
      el('span', {}, 'latency'),
      ...FACTS.map(([, heading]) => el('span', { class: 'fact' }, heading)),
    ),
    el(
      'div',
      { class: 'list', style: { '--label': Math.max(0, ...costs.map((cost) => labelLength(cost))) } },
      ...costs.map((cost) => quorum(shown, cost, controls)),
    ),
    isQuestionOpen(shown.state)
      ? null
      : el('p', { class: 'units' }, `latency in ms${costs.some(isEstimate) ? '; ~ expected, not measured' : ''}`),
    chosen === undefined || isQuestionOpen(shown.state)
      ? null
      : el('p', { class: 'chosen' }, `Quorum ${chosen.quorum}: ${factsOf(chosen)}.`),
    isQuestionOpen(shown.state)
      ? null
      : el(
          'p',
          { class: 'key' },
          el('i', { class: 'expected' }),
          `expected from the delays${costs.some(isEstimate) ? '; ~ not measured' : ''}`,
        ),
    el('p', { class: 'risk' }, shown.source === 'simulated' ? riskOf(shown) : lagText(shown)),
    el('p', { class: 'why' }, whyNoMore(shown)),
  );
}

/** Returns the latency without its unit; null if it is unknown. */
function priceOf({ measuredMs, isUsed, predictedMs, timeoutShare }: Cost): string | null {
  if (timeoutShare >= NOTABLE_SHARE) return timeoutText(timeoutShare);
  if (measuredMs !== null) return `${isUsed ? '' : '~'}${ms(measuredMs)}`;
  return predictedMs === null ? null : `~${ms(predictedMs)}`;
}

/** The style sheet adds room for the unit, which a fraction does not have. */
function labelLength(cost: Cost): number {
  return (priceOf(cost)?.length ?? 0) - (cost.timeoutShare >= NOTABLE_SHARE ? ' ms'.length + 1 : 0);
}

/** The latency would include acks that come after the timeout. */
function timeoutText(share: number): string {
  return `~${percent(Math.min(0.99, Math.round(100 * share) / 100))} fail`;
}

function isEstimate({ measuredMs, isUsed, predictedMs, timeoutShare }: Cost): boolean {
  return timeoutShare < NOTABLE_SHARE && (measuredMs === null ? predictedMs !== null : !isUsed);
}

/** The button shows only the number, because its name must contain all that it shows. The style sheet extends it over the row. */
function quorum({ cluster, costs, state, source }: ShownWithCluster, cost: Cost, { act }: Controls): VNode {
  if (isQuestionOpen(state)) return hidden(cost, cluster.quorum, { act });
  const { isPossible, measuredMs, predictedMs, timeoutShare } = cost;
  const timesOut = timeoutShare >= NOTABLE_SHARE;
  const most = Math.max(1, ...costs.flatMap((each) => [each.measuredMs ?? 0, each.predictedMs ?? 0]));
  const shownMs = measuredMs ?? predictedMs;
  // Without what is measured: a screen reader says the name of the button in focus again whenever it changes.
  const withoutPrediction = isPossible ? 'latency unknown' : 'every write fails';
  const latency = predictedMs === null ? withoutPrediction : `about ${ms(predictedMs)} ms`;
  const price = timesOut ? timeoutText(timeoutShare) : latency;
  const expected = predictedMs === null ? withoutPrediction : `${ms(predictedMs)} ms expected from the delays`;
  const origin = cost.isUsed ? 'measured' : 'computed from the acks';
  const choice = button(
    {
      class: 'choice',
      disabled: source === 'recorded',
      'aria-pressed': cost.quorum === cluster.quorum,
      'aria-label': `Quorum ${cost.quorum}: ${price}, ${factsOf(cost)}`,
      onClick: () => act({ kind: 'quorum', quorum: cost.quorum }),
    },
    cost.quorum,
  );
  return el(
    'div',
    {
      class: `quorum${isPossible ? '' : ' impossible'}`,
      // The label begins after both the bar and the mark of the prediction.
      style: { '--part': ((measuredMs ?? 0) / most).toFixed(3), '--end': (Math.max(shownMs ?? 0, predictedMs ?? 0) / most).toFixed(3) },
      title: `${measuredMs === null ? '' : `${origin}; `}${expected}`,
      'data-quorum': `${cost.quorum}`,
    },
    choice,
    el('i', { class: 'cost' }),
    predictedMs === null ? null : el('i', { class: 'expected', style: { '--part': (predictedMs / most).toFixed(3) } }),
    el(
      'span',
      { class: 'price' },
      ...(shownMs === null ? [isPossible ? '?' : 'fails'] : [priceOf(cost), timesOut ? null : el('span', { class: 'unit' }, ' ms')]),
    ),
    ...FACTS.map(([fact]) => el('span', { class: 'fact', 'aria-hidden': 'true' }, cost[fact])),
  );
}

function factsOf({ copies, mayBeDown, safeFailoverAfter }: Cost): string {
  const down = mayBeDown === 0 ? 'no follower' : count(mayBeDown, 'follower');
  const failover = safeFailoverAfter === 0 ? 'no safe failover' : `safe failover after ${count(safeFailoverAfter, 'failure')}`;
  return `${count(copies, 'copy', 'copies')} of a write, ${down} may be down, ${failover}`;
}

/** The costs and benefits may be what a lesson asks for. */
function hidden({ quorum: each, measuredMs, isUsed }: Cost, present: number, { act }: Pick<Controls, 'act'>): VNode {
  const price = each === present && measuredMs !== null ? `${isUsed ? '' : '~'}${ms(measuredMs)} ms` : '?';
  return el(
    'div',
    { class: 'quorum', style: { '--part': 0 }, 'data-quorum': `${each}` },
    button(
      {
        class: 'choice',
        'aria-pressed': each === present,
        'aria-label': `Quorum ${each}`,
        onClick: () => act({ kind: 'quorum', quorum: each }),
      },
      each,
    ),
    el('i', { class: 'cost' }),
    el('span', { class: 'price' }, price),
    ...FACTS.map(() => el('span', { class: 'fact', 'aria-hidden': 'true' }, '?')),
  );
}

/** Returns why the last column stops growing; nothing if it does not. */
function whyNoMore({ cluster, costs, state }: ShownWithCluster): string {
  const most = Math.max(...costs.map(({ safeFailoverAfter }) => safeFailoverAfter));
  const { length } = cluster.nodes;
  // A lesson needs the room.
  if (state.progress !== null || costs.filter(({ safeFailoverAfter }) => safeFailoverAfter === most).length < 2) return '';
  return `No failover after ${count(most + 1, 'failure')}: a new leader needs ${majorityOf(length)} of the ${length} nodes.`;
}

/** Says what `kvctl status` shows as the lag. The page has it only for the newest moment. */
function lagText({ cluster, state, nowMs }: ShownWithCluster): string {
  if ((state.held?.atMs ?? nowMs) - nowMs > LAG_POLL_MS || cluster.leader === null) return '';
  const followers = followersOf(cluster);
  const [furthest] = [...followers].sort((a, b) => (b.behind ?? 0) - (a.behind ?? 0));
  if (furthest?.behind) return `${furthest.id} is ${count(furthest.behind, 'write')} behind.`;
  const uncounted = followers.find(({ isBehind }) => isBehind);
  if (uncounted !== undefined) return `${uncounted.id} is behind.`;
  const unknown = followers.find(({ behind }) => behind === null);
  return unknown === undefined ? 'No follower is behind.' : `The lag of ${unknown.id} is unknown.`;
}

/** Counts what can be seen in the matrix: empty squares below a ✓. */
function riskOf({ cluster, lacked, headline }: ShownWithCluster): string {
  // The lost writes are marked in the matrix, and the headline counts them.
  if (headline.loss !== null) return '';
  const nodes = cluster.nodes.filter((node) => node.id !== cluster.leader);
  const [first, ...others] = nodes.map(({ id }) => ({ id, lacks: lacked.get(id) ?? 0 }));
  if (first === undefined) return '';
  const { id, lacks } = others.reduce((a, b) => (b.lacks > a.lacks ? b : a), first);
  return lacks === 0 ? 'No follower lacks an acknowledged write now.' : `${id} lacks ${count(lacks, 'acknowledged write')} now.`;
}
