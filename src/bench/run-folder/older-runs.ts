/**
 * Adds the members that released versions stored only within sentences. The patterns describe those files, so they do not change with
 * the wording of this version.
 */
import type { Caveat } from '../analysis/caveats.ts';
import type { Mark, QuorumResult, RunResult } from '../analysis/result-schema.ts';

const ENGINE_TITLE = /^(?:kvctl|PostgreSQL|MariaDB|Redis)$/;

export function withCodes(result: RunResult): RunResult {
  const sweeps = result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(withCaveats) }));
  const comparesEngines = result.kind === 'run' && sweeps.length > 1 && sweeps.every(({ name }) => ENGINE_TITLE.test(name));
  return { ...result, ...(comparesEngines && { compares_engines: true }), sweeps, marks: result.marks.map(withOperands) };
}

function withCaveats(row: QuorumResult): QuorumResult {
  return row.caveats.length === row.reasons.length ? row : { ...row, caveats: row.reasons.map(caveatOf) };
}

function caveatOf(text: string): Caveat {
  if (text.startsWith('the mean is far above the curve that fits')) return { code: 'above_curve' };
  const [, time, unit, action] = /^the load had ended ([\d.]+) (ms|s) before "([^"]*)"/.exec(text) ?? [];
  return action === undefined
    ? { code: 'recorded', text }
    : { code: 'late_fault', action, late_ms: Number(time) * (unit === 's' ? 1000 : 1) };
}

function withOperands(mark: Mark): Mark {
  const { kind, text } = mark;
  const [, quorum] = /^quorum (?:\d+ → )?(\d+)/.exec(text) ?? [];
  if (quorum !== undefined) return { quorum: Number(quorum), ...mark };
  if (kind === 'partition') return { groups: text.replace(/^partition /, '').split(' | '), ...mark };
  return kind === 'slow-disk' ? { by: (text.split(' by ').at(-1) ?? '').replace(/ ms$/, ''), ...mark } : mark;
}
