/** What the simulated delays alone will cost, by the same model that measured figures are held against. Nothing is started for it. */

import type { Placement } from '../../bench/analysis/quorums/advice.ts';
import { computeTradeoffs } from '../../bench/analysis/quorums/quorum-tradeoffs.ts';
import { slowFollower } from '../../bench/analysis/quorums/slow-follower.ts';
import type { QuorumTradeoffs } from '../../bench/analysis/schemas/result-schema.ts';
import { isOpenLoop } from '../../bench/plan/load.ts';
import { type ClusterExperiment, followerCount, rowsOf } from '../../bench/plan/plan.ts';
import { titledBlocks } from '../../bench/report/document.ts';
import { explainRecommendation, isRecommendationProminent } from '../../bench/report/explain/recommendation.ts';
import { settingBlocks } from '../../bench/report/kinds/settings.ts';
import { hasSettingsTable } from '../../bench/report/tables/advice-tables.ts';
import { failoverTable, forecastTable } from '../../bench/report/tables/quorum-tables.ts';
import { nodeIds, specDelays } from '../../cluster/spec/spec.ts';
import { type DelayPlan, formatDelays } from '../../lib/delay-plan.ts';
import { formatMs } from '../../lib/units.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { CommandResult, Output } from '../output/output.ts';
import { blockText } from './document.ts';
import { timeoutNotes } from './timeouts.ts';

export function showForecast(out: Output, plan: ClusterExperiment, description: readonly string[], runs = 1): CommandResult {
  const rows = rowsOf(plan).map(({ label, quorum, modelMs, load, timeout }) => ({
    row: label,
    quorum,
    model_ms: modelMs,
    // By Little's law, in a closed loop.
    most_writes_per_s: isOpenLoop(load) || !modelMs ? null : (load.concurrency * 1000) / modelMs,
    timeout_share: timeout?.share ?? null,
  }));
  const cells = rows.map(({ row, model_ms: modelMs, most_writes_per_s: most }) => [
    row,
    modelMs === null ? null : formatMs(modelMs),
    most && Math.round(most),
  ]);
  const tables = forecastTradeoffs(plan);
  const answers = tables.map((tradeoffs) => {
    const { text: sentence, reason } = explainRecommendation(tradeoffs);
    return { sentence, reason, ...tradeoffs };
  });
  return {
    table: () =>
      [
        ...tables.flatMap((tradeoffs) => [...tradeoffLines(out, tradeoffs, tables.length > 1), '']),
        ...description,
        '',
        out.table(['row', '>model', '>writes/s at most'], cells),
        ...timeoutNotes(rowsOf(plan)),
      ].join('\n'),
    json: {
      forecast: rows,
      // Several engines have an answer each, which names its `store`.
      ...(answers.length > 1 && { answers }),
      ...(answers.length === 1 && { answer: answers[0] }),
      expected_ms: runs * plan.expectedMs,
      ...(plan.testbed.kind === 'running' && { cluster_settings: plan.testbed.view.settings }),
    },
    rows,
  };
}

/** Returns the tradeoffs of each table of quorums. Several databases have one each, because the same delays can lead to another advice. */
function forecastTradeoffs(plan: ClusterExperiment): readonly QuorumTradeoffs[] {
  const [delay, followers] = plannedDelays(plan);
  const reachable = followers.filter((id) => plan.testbed.kind === 'temporary' || !plan.testbed.view.unreachable.includes(id));
  return plan.sweeps.flatMap(({ parameter, store }, index) => {
    if (parameter !== 'quorum' || rowsOf(plan).some(({ sweep, waitsForReplay }) => sweep === index && waitsForReplay)) return [];
    const costs = rowsOf(plan)
      .filter(({ sweep }) => sweep === index)
      .map(({ quorum, modelMs }) => ({
        quorum,
        forecastMs: modelMs,
        waitsFor: modelMs === null ? null : slowFollower(quorum, delay, reachable),
      }));
    // With one follower, the choice is between asynchronous and synchronous replication.
    const asynchronous = followerCount(plan.testbed) === 1 && traitsOf(store).onlyQuorum === null ? [{ quorum: 0, forecastMs: 0 }] : [];
    return (
      computeTradeoffs({
        source: 'model',
        followers: followerCount(plan.testbed),
        placement: placementOf(plan),
        store,
        costs: [...costs, ...asynchronous],
      }) ?? []
    );
  });
}

function placementOf(plan: ClusterExperiment): Placement {
  const { testbed: cluster, zones } = plan;
  const [delay, followers] = plannedDelays(plan);
  const ids = cluster.kind === 'temporary' ? ['n1', ...followers] : cluster.view.nodes.map(({ id }) => id);
  return {
    nodes: ids.map((id) => ({ id, zone: zones?.[id] })),
    leader: cluster.kind === 'temporary' ? 'n1' : cluster.view.leader,
    delay: formatDelays(delay),
  };
}

function tradeoffLines(out: Output, tradeoffs: QuorumTradeoffs, isNamed: boolean): readonly string[] {
  const { text, reason } = explainRecommendation(tradeoffs);
  const name = isNamed ? `${traitsOf(tradeoffs.store ?? 'sqlite').title}: ` : '';
  const headline = [out.paint('bold', `${name}${text}`), ...(reason === '' ? [] : [reason])].join('\n');
  if (hasSettingsTable(tradeoffs)) return [[headline, ...settingBlocks(tradeoffs).map((block) => blockText(out, block))].join('\n\n')];
  const forecast = { title: `${name}Forecast: the latency that the delays predict`, table: forecastTable(tradeoffs) };
  const tables = titledBlocks(forecast, out.isWide ? failoverTable(tradeoffs) : null);
  const closing = out.isWide || isRecommendationProminent(tradeoffs) ? [headline] : [];
  return [[...tables.map((block) => blockText(out, block)), ...closing].join('\n\n')];
}

/** Returns the delays during the run, and the followers. */
function plannedDelays({ testbed, delay }: ClusterExperiment): [delay: DelayPlan, followers: readonly string[]] {
  if (testbed.kind === 'temporary') return [specDelays(testbed.spec), nodeIds(testbed.spec.followers).slice(1)];
  return [delay ?? { all: null, perNode: testbed.view.delays }, [...testbed.view.delays.keys()]];
}
