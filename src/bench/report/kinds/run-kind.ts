/** A kind of run that an extension adds. The core stores its field of `summary.json` unchanged, and the kind gives it a meaning. */
import type { z } from 'zod';
import type { Run } from '../../analysis/loads.ts';
import type { RunFacts, RunResult } from '../../analysis/schemas/result-schema.ts';
import type { ReportKind } from './kind.ts';

export interface RunKind {
  /** The field of `summary.json` that only runs of this kind have. */
  readonly field: 'database' | 'lab';
  /** Describes an object with that field. */
  readonly schema: z.ZodType<Pick<RunResult, 'database' | 'lab'>>;
  /** Derives what the tables and the series of the core must know about such a run. */
  readonly facts?: (result: RunResult) => RunFacts;
  readonly report: (run: Run) => ReportKind;
}

/** Returns undefined for a run of the core. */
export function kindOf(result: RunResult, kinds: readonly RunKind[]): RunKind | undefined {
  return kinds.find(({ field }) => result[field] !== undefined);
}

export function withFacts(result: RunResult, kind: RunKind | undefined): RunResult {
  return kind?.facts === undefined ? result : { ...result, facts: kind.facts(result) };
}
