/**
 * The sentence and the reason that every report begins with: on the terminal, on the page, in summary.md and in `answer` of the
 * JSON document.
 */
import { capitalised } from '../../lib/text.ts';
import type { RunResult } from '../measure/result-schema.ts';
import { durabilitySentence } from './durability.ts';
import { databaseHeadline } from './existing-database.ts';
import { databasesOf, engineFinding } from './explain/engine.ts';
import { explainRecommendation, type Headline } from './explain/recommendation.ts';
import { concludeSweep, explainExpectations, explainStale, explainSteps, mainSweep } from './explain/run.ts';
import { labHeadline } from './program.ts';
import { findingOf } from './situations.ts';

export function headlineOf(result: RunResult): Headline {
  const { kind, verdict, reason, durability, chaos } = result;
  const judged = `${capitalised(verdict)}: ${reason}.`;
  if (result.lab !== undefined) return benchHeadline(result);
  if (verdict === 'violation' || chaos !== null) return { text: judged, reason: '' };
  if (durability !== null) return { text: durabilitySentence(durability), reason: judged };
  return kind === 'bench' ? benchHeadline(result) : scenarioHeadline(result);
}

/** Returns the headline without what the terminal prints beside it: the verdict, the expectations and the steps. Null if nothing is left. */
export function findingsOf(result: RunResult): Headline | null {
  if (result.chaos !== null || (result.verdict === 'violation' && result.lab === undefined)) return null;
  if (result.durability !== null) return { text: durabilitySentence(result.durability), reason: '' };
  if (result.kind === 'bench') return benchHeadline(result);
  const found = scenarioSentences(result);
  return found.length === 0 ? null : headlineFrom(found);
}

function benchHeadline(result: RunResult): Headline {
  const [only] = result.sweeps;
  const { database, lab } = result;
  if (only === undefined || only.results.length === 0) return { text: database?.outage ?? 'Nothing was measured.', reason: '' };
  if (lab !== undefined) return labHeadline(lab, only);
  const found = only.answer === undefined ? headlineFrom(concludeSweep(result, only)) : explainRecommendation(only.answer, only.results);
  return database === undefined ? found : databaseHeadline(database, only, found);
}

/** Begins with what the scenario found out. If it did not find what it expected, that comes first. */
function scenarioHeadline(result: RunResult): Headline {
  const judged = [...explainSteps(result), explainExpectations(result) ?? []].flat();
  const found = scenarioSentences(result);
  const sentences = isAsExpected(result) || databasesOf(result).length > 0 ? [...found, ...judged] : [...judged, ...found];
  return headlineFrom(sentences.length === 0 && result.steps.length > 0 ? ['The scenario ran to its end.'] : sentences);
}

function isAsExpected({ steps, expectations }: RunResult): boolean {
  return steps.every(({ status }) => status === 'done') && expectations.every(({ is_met: isMet }) => isMet);
}

function scenarioSentences(result: RunResult): readonly string[] {
  if (databasesOf(result).length > 0) return [`${engineFinding(result)}.`];
  return result.shows !== undefined && isAsExpected(result) ? [result.shows] : scenarioFindings(result);
}

const BY_IMPORTANCE = ['late', 'failover', 'limits', 'situation', 'changes'] as const;

/** Returns what the scenario found, the most special thing first: a benchmark would show the others, too. */
function scenarioFindings(result: RunResult): readonly string[] {
  const findings = result.sweeps.flatMap((sweep) => findingOf(result, sweep) ?? []);
  for (const kind of BY_IMPORTANCE) {
    const own = findings.filter((finding) => finding.kind === kind);
    if (own.length > 0) return [...own.map(({ text }) => text), ...(own.length === 1 ? (own[0]?.reasons ?? []) : [])];
  }
  if (result.stale_reads.length > 0)
    return result.stale_reads.map((reads) => `${staleName(result, reads.quorum)}${explainStale(reads)[0]}`);
  const disturbed = findings.map(({ text }) => text);
  const main = mainSweep(result);
  if (main?.answer !== undefined) {
    const { text, reason } = explainRecommendation(main.answer, main.results);
    return [text, reason, ...disturbed].filter((sentence) => sentence !== '');
  }
  const wide = result.sweeps.filter(({ results }) => results.length > 1);
  const single = disturbed.length > 0 ? [] : result.sweeps.filter(({ results }) => results.length > 0);
  const others = wide.length > 0 ? wide : single;
  return [...others.flatMap((sweep) => concludeSweep(result, sweep)), ...disturbed];
}

function staleName({ stale_reads: all }: RunResult, quorum: number): string {
  return all.length === 1 ? '' : `Quorum ${quorum}: `;
}

function headlineFrom([first, ...others]: readonly string[]): Headline {
  return { text: first ?? 'Nothing was measured.', reason: others.join(' ') };
}

/** Adds what the reports begin with, for programs that read the result. */
export function withHeadline(result: RunResult): RunResult {
  const { text: sentence, reason } = headlineOf(result);
  return { ...result, answer: { sentence, reason } };
}
