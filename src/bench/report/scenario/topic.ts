/** A topic is one thing that a scenario measured, with its sentences, tables and charts. The report orders topics by their findings. */
import type { Chart } from '../charts/chart.ts';
import type { Block } from '../document.ts';
import type { ReportInput } from '../input.ts';

/** What a topic has found, the most important kind first. `late` is a fault that came after its load. */
const FINDING_KINDS = ['lost', 'failed', 'late', 'stale', 'figure'] as const;

export interface Finding {
  readonly kind: (typeof FINDING_KINDS)[number];
  /** The first one can be a headline. */
  readonly sentences: readonly string[];
  /** The ratio of the largest value of its figure to the smallest. It orders findings of the same kind. */
  readonly spread?: number;
}

export interface Topic {
  /** The most important one first; at least one. */
  readonly findings: readonly Finding[];
  readonly tables: readonly Block[];
  readonly charts: (input: ReportInput) => readonly (Chart | null)[];
}

export function byImportance(a: Finding | undefined, b: Finding | undefined): number {
  const rankOf = (finding: Finding | undefined): number => FINDING_KINDS.indexOf(finding?.kind ?? 'figure');
  return rankOf(a) - rankOf(b) || (b?.spread ?? 1) - (a?.spread ?? 1);
}

export function spreadOf(values: readonly number[]): number {
  const positive = values.filter((value) => value > 0);
  return positive.length === 0 ? 1 : Math.max(...positive) / Math.min(...positive);
}
