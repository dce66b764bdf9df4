/** The charts of very different runs, for tests of what holds for all charts. */
import type { Chart } from '../../../src/bench/report/charts/chart.ts';
import { durabilityChart } from '../../../src/bench/report/charts/durability-chart.ts';
import { chartsOf } from '../../../src/bench/report/document.ts';
import { documentOf } from '../../../src/bench/report/report.ts';
import { type Lab, makeBench } from './bench-fixture.ts';
import { type DurabilityLab, makeDurability } from './durability-fixture.ts';
import { makeRun, RUNS, sweepCharts } from './run-fixture.ts';

const LABS: Readonly<Record<string, Lab>> = {
  'the course lab': {},
  'one quorum': { quorums: [3] },
  'quorums with gaps, one of them all failed': { quorums: [1, 3, 5], failShare: (k) => (k === 5 ? 1 : k === 3 ? 0.12 : 0) },
  'failures only': { failShare: () => 1 },
  'one success': { quorums: [1], writes: 1 },
  'constant delays': { delay: '50' },
  'a delay per node': { delay: '0-10,n3=50' },
  'simulated loss': { loss: 0.1 },
  'an open loop from quorum 0 on, with reads': { quorums: [0, 1, 2], rate: 50, readShare: 0.5 },
  'no follower': { followers: 0, quorums: [0] },
  'a leader that was replaced': {
    override: ({ quorum, began_ms }) => ({
      leaders: quorum === 2 ? ['n1'] : ['n1', 'n4'],
      gap: quorum === 1 ? null : { ms: 900 * quorum, at_ms: began_ms, is_over: quorum < 5 },
    }),
  },
  'thirteen quorums': { followers: 12, quorums: Array.from({ length: 13 }, (_, k) => k), delay: 'lognormal:20,0.5' },
};

const DURABILITY: Readonly<Record<string, DurabilityLab>> = {
  'durability from quorum 0 on': { quorums: [0, 1, 2, 3, 4, 5] },
  'durability of one quorum': { quorums: [2], followers: 3 },
  'durability of quorum 0': { quorums: [0] },
  'a safe promotion that loses': { quorums: [1, 2], lostSafely: 3 },
  'durability of many quorums': { followers: 20, quorums: Array.from({ length: 20 }, (_, i) => i + 1) },
};

export const CHARTS: readonly (readonly [name: string, charts: () => readonly Chart[]])[] = [
  ...Object.entries(LABS).map(([name, lab]) => [name, () => chartsOfLab(lab)] as const),
  ...Object.entries(DURABILITY).map(([name, lab]) => [name, () => [durabilityChart(makeDurability(lab)) as Chart]] as const),
  ...Object.entries(RUNS).map(([name, story]) => [`run: ${name}`, () => chartsOf(documentOf(makeRun(story).input))] as const),
];

export function chartsOfLab(lab: Lab): readonly Chart[] {
  const { result, distributions } = makeBench(lab);
  return sweepCharts(result, distributions);
}
