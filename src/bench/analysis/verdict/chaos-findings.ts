/**
 * The findings of a `chaos` run: lost writes, a wrong or undecided history, and faults that did not happen.
 *
 * `judgement` has the results of the judges. `local_reads` has the result for the reads at followers.
 */
import type { Judgement } from '../../../history/judgement.ts';
import { count } from '../../../lib/text.ts';
import { formatMs } from '../../../lib/units.ts';
import type { ChaosResult } from '../schemas/result-schema.ts';
import { describeUnreplicated } from '../writes/loss-total.ts';
import { type Finding, runFinding } from './finding.ts';

export function chaosFindings(chaos: ChaosResult): Finding[] {
  const wrongReads = (chaos.local_reads?.violations ?? []).map((text) => runFinding('wrong_data', text));
  return [...lossFindings(chaos), ...historyFindings(chaos), ...wrongReads, ...missedFaults(chaos)];
}

/** Returns what the count of the lost writes shows; null if it shows nothing. */
export function describeChaosLosses({ lost_writes: losses }: ChaosResult): string | null {
  if (losses === undefined) return null;
  const { acknowledged, lost, is_exact: isExact, rolled_back: rolledBack = lost } = losses;
  const all = count(acknowledged, 'acknowledged write');
  if (lost === 0) return isExact ? `none of ${all} was lost` : null;
  const overwritten = rolledBack < lost ? ` (${rolledBack} rolled back, and ${lost - rolledBack} overwritten before that)` : '';
  const unreplicated = describeUnreplicated(losses);
  const cause = unreplicated === null ? '' : ` (${unreplicated})`;
  return `${isExact ? '' : 'at least '}${lost} of ${all} ${lost === 1 ? 'was' : 'were'} lost${overwritten}${cause}`;
}

/** Chaos accepts no loss, not even after an unsafe promotion, so no write counts as `unprotected`. */
function lossFindings(chaos: ChaosResult): Finding[] {
  const lost = chaos.lost_writes?.lost ?? 0;
  if (lost === 0) return [];
  return [{ ...runFinding('lost_writes', describeChaosLosses(chaos) + describeCause(chaos)), count: lost, unprotected: 0 }];
}

function historyFindings(chaos: ChaosResult): Finding[] {
  const { judgement } = chaos;
  if (judgement === null) return [runFinding('undecided', 'the history was not judged')];
  if (judgement.verdict === 'unknown') return [runFinding('undecided', judgement.why)];
  if (judgement.verdict === 'violation') {
    const isLossCounted = (chaos.lost_writes?.lost ?? 0) > 0;
    const text = isLossCounted ? `${describeChaosLosses(chaos)}, and ${judgement.why}` : describeViolation(judgement);
    return [runFinding('wrong_data', text + describeCause(chaos))];
  }
  // Only a history that reads after its last write can show that the last write of a key is lost.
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
