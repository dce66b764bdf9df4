/**
 * Explains a run in sentences: its expectations, failed steps, each sweep, and stale reads. The sentences about a sweep are in the other
 * files of this directory.
 */
import { count, list } from '../../../lib/text.ts';
import type { BenchResult, RunResult, StaleReads } from '../../measure/result.ts';
import { staleFinding } from '../charts/stale-reads.ts';
import { type Facts, factsOf } from '../facts.ts';
import { measuredText, ms, percent } from '../wording.ts';
import { databasesOf, engineFinding, explainRowLocks, explainSurprises } from './engine.ts';
import { explainFailover } from './failover.ts';
import { explainConclusion, explainQuorumZero, explainReplication, explainRise } from './latency.ts';
import { explainFailures, explainLittlesLaw, explainOverlaps, explainReads } from './load.ts';
import { explainBelowFloor, explainCounterfactual, explainDistanceToModel, explainLoss } from './model.ts';
import { explainGuarantee, explainLagAtLastAck, explainMismatch } from './replicas.ts';

/** Longest list in a sentence. The tables have all entries. */
const MAX_LISTED = 3;

/** Returns the sentences about a scenario. The first says whether its expectations are met. */
export function explainRun(result: RunResult): readonly [string, ...string[]] {
  const others = [explainFailedSteps(result), explainSkippedSteps(result)].filter((sentence) => sentence !== null);
  if (databasesOf(result).length === 0) return [explainExpectations(result), ...others];
  return [`${engineFinding(result)}.`, ...others];
}

function explainExpectations({ expectations }: RunResult): string {
  const unmet = expectations.filter((each) => !each.is_met);
  if (expectations.length === 0) return 'This scenario expects nothing in particular; here is what it measured.';
  if (unmet.length === 0) {
    return expectations.length === 1 ? 'The expectation of this scenario is met.' : `All ${expectations.length} expectations are met.`;
  }
  const shown = unmet.slice(0, MAX_LISTED).map((each) => `${each.step} ${each.threshold}, which got ${measuredText(each.got)}`);
  const more = unmet.length > MAX_LISTED ? ` The others are in the table.` : '';
  return (
    `${unmet.length} of ${count(expectations.length, 'expectation')} ${unmet.length === 1 ? 'is' : 'are'} not met: ` +
    `${shown.join('; ')}.${more}`
  );
}

function explainFailedSteps({ steps }: RunResult): string | null {
  const failed = steps.filter((step) => step.status === 'failed');
  if (failed.length === 0) return null;
  const said = failed.slice(0, MAX_LISTED).map((step) => `${step.step} (${step.detail || 'no details'})`);
  return `${failed.length === 1 ? 'A step' : `${failed.length} steps`} failed: ${list(said)}.`;
}

function explainSkippedSteps({ steps }: RunResult): string | null {
  const skipped = steps.filter((step) => step.status === 'skipped').length;
  if (skipped === 0) return null;
  return `The run ended early: ${skipped} of ${count(steps.length, 'step')} never began.`;
}

/** Returns the sentences about one step of stale reads. The first is the finding. */
export function explainStale(reads: StaleReads): readonly [string, ...string[]] {
  return [`${staleFinding(reads)}.`, ...[explainWhyStale(reads), explainStaleModel(reads)].filter((sentence) => sentence !== null)];
}

function explainWhyStale({ quorum, followers }: StaleReads): string | null {
  if (followers === 0) return null;
  if (quorum >= followers) {
    return 'The quorum is all followers, so a write is acknowledged only when each of them has it.';
  }
  const has =
    quorum === 0 ? 'no follower needs to have it' : `${count(quorum, 'follower')} of ${followers} ${quorum === 1 ? 'has' : 'have'} it`;
  return (
    `When a write is acknowledged ${has}. The others get it when their delay has passed. ` +
    'Until then, a read there returns the old value.'
  );
}

function explainStaleModel({ points }: StaleReads): string | null {
  const gaps = points.flatMap((point) => {
    if (point.share === null || point.model === null || point.ci95 === null) return [];
    const isOutside = point.model < point.ci95[0] || point.model > point.ci95[1];
    return [{ point, gap: Math.abs(point.share - point.model), isOutside }];
  });
  if (gaps.length === 0) return null;
  const largest = Math.max(...gaps.map(({ gap }) => gap));
  const outside = gaps.filter(({ isOutside }) => isOutside);
  const distance = `at most ${percent(largest).replace(' %', '')} percentage points from the measured one`;
  return outside.length === 0
    ? `The predicted share, based on the sampled delays, is ${distance}, everywhere within its 95 % interval.`
    : 'The predicted share, based on the sampled delays, ' +
        `is ${distance}, and outside of its 95 % interval ${list(outside.map(({ point }) => ms(point.after_ms)))} after the ack.`;
}

/**
 * Returns the sentences about one sweep of a run; the first is the conclusion. The guarantee of a quorum is explained only at the
 * main sweep. If the leader was away, they say when writes continued, and not how long they took on average.
 */
export function explainSweep(result: RunResult, sweep: BenchResult): readonly [string, ...string[]] {
  const isLeftOut = (name: string) => {
    if (result.lab !== undefined && OF_KVCTL.has(name)) return true;
    return name === 'guarantee' ? mainSweep(result) !== sweep : name === 'distance' && result.database !== undefined;
  };
  const texts = Object.entries(explain(sweep)).flatMap(([name, text]) => (isLeftOut(name) ? [] : text));
  const [conclusion, ...others] = texts as [string, ...string[]];
  return [...(explainFailover(factsOf(sweep), result.marks) ?? ([conclusion] as const)), ...others];
}

/** Sentences about the way in which kvctl's nodes replicate. */
const OF_KVCTL: ReadonlySet<string> = new Set(['rise', 'guarantee', 'quorumZero', 'distance', 'mismatch']);

/** Returns the first sweep of the quorum with more than one row. */
export function mainSweep({ sweeps }: RunResult): BenchResult | undefined {
  return sweeps.find((sweep) => sweep.sweep.parameter === 'quorum' && sweep.results.length > 1);
}

const SENTENCES: Readonly<Record<string, (facts: Facts) => string | null>> = {
  conclusion: explainConclusion,
  failures: explainFailures,
  rise: explainRise,
  replication: explainReplication,
  quorumZero: explainQuorumZero,
  rowLocks: explainRowLocks,
  distance: explainDistanceToModel,
  belowFloor: explainBelowFloor,
  loss: explainLoss,
  overlaps: explainOverlaps,
  littlesLaw: explainLittlesLaw,
  reads: explainReads,
  lag: explainLagAtLastAck,
  mismatch: explainMismatch,
  guarantee: explainGuarantee,
  surprises: explainSurprises,
  counterfactual: explainCounterfactual,
};

/** Returns the sentences that are true for the sweep, by their names in the table. The first is always the conclusion. */
export function explain(result: BenchResult): Readonly<Record<string, string>> {
  const facts = factsOf(result);
  const texts = Object.entries(SENTENCES).map(([name, rule]) => [name, rule(facts)] as const);
  return Object.fromEntries(texts.filter((entry): entry is [string, string] => entry[1] !== null));
}
