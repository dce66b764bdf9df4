/** How the core checks and reports a run on a user's program. */
import { z } from 'zod';
import type { RunKind } from '../../bench/report/kinds/run-kind.ts';
import { programReport } from './report/program-report.ts';
import { labSchema } from './schema.ts';

export const PROGRAM_RUN: RunKind = {
  field: 'lab',
  schema: z.object({ lab: labSchema }),
  // Its headline already explains replicas that differ, so a violation does not replace it.
  report: (run) => programReport(run, labSchema.parse(run.lab)),
};
