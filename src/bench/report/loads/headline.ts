/**
 * The headline of a scenario: its failure, or else the claim of its file, or else what its focus shows (focus.ts). Lost writes are named
 * in each case.
 */

import { count } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import type { FigureName } from '../../analysis/metrics/figures.ts';
import { hasOnlyReads } from '../../analysis/rows/row-figures.ts';
import { type Headline, headlineFrom } from '../document.ts';
import { explainConclusion } from '../explain/latency.ts';
import { explainUnreplicated } from '../explain/load.ts';
import { explainSlowFollower } from '../explain/recommendation.ts';
import { isSwept } from '../sweep.ts';
import { factsOf } from '../sweep-analysis.ts';
import { explainChanges, explainFigure, isFailure, namedFigures } from './changes.ts';
import { compareLines } from './differing-figures.ts';
import { areSteady, type Focus, focusOn, isQuorumSweep } from './focus.ts';
import { type LabelledLoad, sweepsOf } from './labels.ts';
import { lossSentences } from './losses.ts';
import { failureSentences, hasShownClaim } from './verdict.ts';

type Loads = readonly LabelledLoad[];

export function scenarioHeadline(result: Run, loads: Loads, focus: Focus | null): Headline {
  const { shows, verdict } = result;
  const failures = failureSentences(result);
  const losses = lossSentences(result, loads);
  if (failures.length > 0) return { ...headlineFrom([...failures, ...losses]), isBad: verdict !== 'interrupted' };
  if (shows !== undefined && hasShownClaim(result)) return headlineFrom([...losses, shows]);
  const findings = losses.length > 0 ? [...losses, ...explainUnendedOutage(focus)] : explainFocus(focus, loads);
  if (findings.length === 0) return headlineFrom(explainSteps(result));
  return headlineFrom([...findings, ...explainUnreplicated(loads.flatMap(({ rows }) => rows))]);
}

function explainUnendedOutage(focus: Focus | null): string[] {
  const hasOne = focus?.lines.some(({ outage }) => outage?.is_over === false);
  return hasOne ? explainFigure('outage', focus) : [];
}

function explainFocus(focus: Focus | null, all: Loads): string[] {
  if (focus === null) return [];
  const isLikeBench = isQuorumSweep(focus.loads) && areSteady(focus.loads) && !namedFigures(focus).some(isFailure);
  return isLikeBench ? explainQuorumSweep(focus.loads, all) : explainChanges(focus);
}

/** `own` are the rows of the sweep. It also says what fresher reads cost, as `bench` does. */
function explainQuorumSweep(own: Loads, all: Loads): string[] {
  const { sweep, step } = own[0] as LabelledLoad;
  const [trend, ...limits] = explainConclusion(factsOf(sweep), '`writes`');
  const isOnlySweep = sweepsOf(all).filter(isSwept).length === 1;
  const named = isOnlySweep ? trend : `${trend.slice(0, -1)} (step "${step}").`;
  return explainOnlyReads(own) ?? [named, ...limits, ...explainSlowFollower(sweep.answer), ...explainStaleReads(own)];
}

/** Returns a sentence if a read of a load was stale. */
export function explainStaleReads(loads: Loads): string[] {
  return explainHarm('stale', loads);
}

/** Returns the result of a run whose loads made no write; null for any other run. */
export function explainOnlyReads(loads: Loads): string[] | null {
  if (loads.length === 0 || !loads.every(({ rows }) => rows.every(hasOnlyReads))) return null;
  const measured = (['readLatency', 'stale'] as const).flatMap((name) => explainFigure(name, focusOn(name, loads)));
  return [...explainHarm('failedReads', loads), ...measured];
}

function explainHarm(name: FigureName, loads: Loads): string[] {
  const focus = focusOn(name, loads);
  return focus !== null && compareLines(name, focus.lines).isHarmful ? explainFigure(name, focus) : [];
}

/** For a scenario without measurements. */
function explainSteps({ steps }: Run): string[] {
  const reads = steps.filter(({ kind, status }) => kind === 'get' && status !== 'skipped');
  const missing = reads.filter(({ contradiction }) => contradiction !== undefined);
  if (missing.length > 0) return [`${missing.length} of ${count(reads.length, 'read')} missed an acknowledged write.`];
  return steps.length === 0 ? [] : ['The scenario ran to its end.'];
}
