/** Older versions recorded only when an action had finished. The plan in their `spec.json` says when it began. */
import { z } from 'zod';
import { loadsOf } from '../analysis/loads.ts';
import type { Mark, RunResult } from '../analysis/result-schema.ts';

const timedAction = z.object({ atMs: z.number(), action: z.object({ kind: z.string(), nodes: z.string().default('') }) });
const planSchema = z.object({ steps: z.array(z.object({ step: z.string(), during: z.array(timedAction).default([]) })) });

/** Adds `began_ms` to the marks of the actions during loads. Without a readable plan, the marks keep their one time. */
export function withPlannedTimes(result: RunResult, spec: unknown): RunResult {
  const plannedSteps = planSchema.safeParse(spec).data?.steps ?? [];
  // By `at_ms`, which all marks of one action share.
  const beginnings = new Map<number, number>();
  for (const { name, rows } of loadsOf(result)) {
    const endedMs = result.steps.find(({ step }) => step === name)?.ended_ms ?? 0;
    for (const { atMs, action } of plannedSteps.find(({ step }) => step === name)?.during ?? []) {
      const beganMs = rows[0].began_ms + atMs;
      const undated = result.marks.filter((mark) => mark.at_ms >= beganMs && mark.at_ms <= endedMs && !beginnings.has(mark.at_ms));
      const own = undated.find(({ kind, text }) => kind === action.kind && text.includes(action.nodes));
      if (own !== undefined) beginnings.set(own.at_ms, beganMs);
    }
  }
  const dated = (mark: Mark): Mark => {
    const beganMs = mark.began_ms ?? beginnings.get(mark.at_ms);
    return beganMs === undefined ? mark : { ...mark, began_ms: beganMs };
  };
  return { ...result, marks: result.marks.map(dated) };
}
