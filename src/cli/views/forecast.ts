/** What the simulated delays alone will cost, by the same model that measured figures are held against. Nothing is started for it. */

import type { Placement } from '../../bench/measure/advice.ts';
import { computeTradeoffs } from '../../bench/measure/quorum-tradeoffs.ts';
import type { QuorumTradeoffs } from '../../bench/measure/result-schema.ts';
import { slowFollower } from '../../bench/measure/slow-follower.ts';
import { isOpenLoop } from '../../bench/plan/load.ts';
import { type ExperimentPlan, rowsOf } from '../../bench/plan/plan.ts';
import { hasSettingsTable } from '../../bench/report/advice-tables.ts';
import { explainRecommendation } from '../../bench/report/explain/recommendation.ts';
import { tradeoffTable } from '../../bench/report/tradeoff-tables.ts';
import { traitsOf } from '../../databases/traits.ts';
import { formatDelayMap, formatDelays } from '../../lib/delay-plan.ts';
import { formatMs } from '../../lib/units.ts';
import type { CommandResult, Output } from '../output/output.ts';
import { settingsText } from './run.ts';

export function showForecast(out: Output, plan: ExperimentPlan, description: readonly string[], runs = 1): CommandResult {
  const rows = rowsOf(plan).map(({ label, quorum, modelMs, load }) => ({
    row: label,
    quorum,
    model_ms: modelMs,
    // By Little's law, in a closed loop.
    most_writes_per_s: isOpenLoop(load) || modelMs === 0 ? null : (load.concurrency * 1000) / modelMs,
  }));
  const cells = rows.map(({ row, model_ms: modelMs, most_writes_per_s: most }) => [row, formatMs(modelMs), most && Math.round(most)]);
  const answers = answersOf(plan);
  const [first] = answers.map((answer) => {
    const { text: sentence, reason } = explainRecommendation(answer);
    return { sentence, reason, ...answer };
  });
  return {
    table: () =>
      [
        ...answers.flatMap((answer) => [...answerLines(out, answer, placementOf(plan), answers.length > 1), '']),
        ...description,
        '',
        out.table(['row', '>delays alone', '>writes/s at most'], cells),
      ].join('\n'),
    json: { forecast: rows, ...(first === undefined ? {} : { answer: first }), expected_ms: runs * plan.expectedMs },
    rows,
  };
}

/** Returns one answer for each table of quorums. Several databases have one each, because the same delays can lead to another advice. */
function answersOf(plan: ExperimentPlan): readonly QuorumTradeoffs[] {
  return plan.sweeps.flatMap(({ parameter, store }, index) => {
    if (parameter !== 'quorum') return [];
    const costs = rowsOf(plan)
      .filter(({ sweep }) => sweep === index)
      .map(({ quorum, modelMs }) => ({ quorum, forecastMs: modelMs, waitsFor: slowFollower(quorum, ...delaysOf(plan)) }));
    // With one follower, the choice is between asynchronous and synchronous replication.
    const asynchronous = followersOf(plan) === 1 && traitsOf(store).onlyQuorum === null ? [{ quorum: 0, forecastMs: 0 }] : [];
    return (
      computeTradeoffs({
        source: 'model',
        followers: followersOf(plan),
        placement: placementOf(plan),
        store,
        costs: [...costs, ...asynchronous],
      }) ?? []
    );
  });
}

function placementOf(plan: ExperimentPlan): Placement {
  const { cluster, zones } = plan;
  const [delay, followers] = delaysOf(plan);
  const ids = cluster.kind === 'own' ? ['n1', ...followers] : cluster.view.nodes.map(({ id }) => id);
  return { nodes: ids.map((id) => ({ id, zone: zones?.[id] })), leader: cluster.kind === 'own' ? 'n1' : cluster.view.leader, delay };
}

function answerLines(out: Output, answer: QuorumTradeoffs, placement: Placement, isNamed: boolean): readonly string[] {
  const { text, reason } = explainRecommendation(answer);
  const name = isNamed ? `${traitsOf(answer.store ?? 'sqlite').title}: ` : '';
  const tables = [
    ...(hasSettingsTable(answer) ? [] : [out.reportTable(tradeoffTable(answer, null, out.isWide))]),
    ...settingsText(out, answer, placement, true),
  ];
  return [out.paint('bold', `${name}${text}`), reason, '', tables.join('\n\n')];
}

/** Returns the delays as in `--delay`, and the followers. */
function delaysOf({ cluster, delay }: ExperimentPlan): [delay: string, ids: readonly string[]] {
  if (cluster.kind === 'own') return [cluster.spec.delay, Array.from({ length: cluster.spec.followers }, (_, i) => `n${i + 2}`)];
  return [delay === null ? formatDelayMap(cluster.view.delays) : formatDelays(delay), [...cluster.view.delays.keys()]];
}

export function followersOf({ cluster }: Pick<ExperimentPlan, 'cluster'>): number {
  return cluster.kind === 'own' ? cluster.spec.followers : cluster.view.nodes.length - 1;
}
