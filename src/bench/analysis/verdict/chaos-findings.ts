/**
 * The findings of a `chaos` run: a wrong or undecided history, and faults that did not happen.
 *
 * `judgement` has the results of the judges. `local_reads` has the result for the reads at followers.
 */
import type { Judgement } from '../../../history/judgement.ts';
import { formatMs } from '../../../lib/units.ts';
import type { ChaosResult } from '../schemas/result-schema.ts';
import { type Finding, runFinding } from './finding.ts';

export function chaosFindings(chaos: ChaosResult): Finding[] {
  const wrongReads = (chaos.local_reads?.violations ?? []).map((text) => runFinding('wrong_data', text));
  return [...historyFindings(chaos), ...wrongReads, ...missedFaults(chaos)];
}

function historyFindings(chaos: ChaosResult): Finding[] {
  const { judgement } = chaos;
  if (judgement === null) return [runFinding('undecided', 'the history was not judged')];
  if (judgement.verdict === 'unknown') return [runFinding('undecided', judgement.why)];
  if (judgement.verdict === 'violation') return [runFinding('wrong_data', describeViolation(judgement) + describeCause(chaos))];
  // Only a history that reads after its last write shows that no acknowledged write is lost.
  const kept = judgement.judges.find(({ judge }) => judge === 'acknowledged-writes');
  if (kept?.verdict === 'ok') return [];
  return [runFinding('undecided', `whether acknowledged writes are kept: ${kept?.why ?? 'not judged'}`)];
}

/** Lost writes are named before any other violation. */
function describeViolation({ why, judges }: Judgement): string {
  const lost = judges.find(({ judge, verdict }) => judge === 'acknowledged-writes' && verdict === 'violation');
  return lost === undefined ? why : `acknowledged writes were lost: ${lost.why}`;
}

/** Names the cause of a violation if a follower was promoted unsafely (`promotes_alone`), with only its own data. */
function describeCause({ promotes_alone: isAlone, faults }: ChaosResult): string {
  if (!isAlone || !faults.some(({ kind, took_effect: isDone }) => kind === 'promote' && isDone)) return '';
  const cause = 'a replica was promoted that lacked writes which clients had been told of, and they are lost';
  return `; ${cause}; with --gather all it first receives what the others have`;
}

/** A correct history says nothing about a kind of fault that did not happen while it was recorded. */
function missedFaults({ faults, named_kinds: named = [] }: ChaosResult): Finding[] {
  const planned = new Set([...named, ...faults.map(({ kind }) => kind)]);
  const missed = [...planned].filter((kind) => !faults.some((fault) => fault.kind === kind && fault.took_effect));
  if (missed.length === 0) return [];
  const stillMs = Math.max(0, ...faults.filter(({ kind }) => missed.includes(kind)).map(({ still_ms: ms = 0 }) => ms));
  const advice = stillMs > 0 ? `, and kvctl was suspended for ${formatMs(stillMs)}: run it again` : ': try a longer --for';
  return [runFinding('missed_fault', `no fault of the kind ${missed.join(', ')} took effect${advice}`)];
}
