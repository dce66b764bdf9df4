/** How the core checks, pools and reports a run on an existing database. */
import { z } from 'zod';
import type { RunFacts, RunResult } from '../../../bench/analysis/schemas/result-schema.ts';
import type { RunKind } from '../../../bench/report/kinds/run-kind.ts';
import { violationFirst } from '../../../bench/report/report.ts';
import { levelNameOf } from './level-name.ts';
import { databaseReport } from './report/database-report.ts';
import { estimatedQuorums } from './report/existing-database.ts';
import { databaseSchema } from './schema.ts';

export const DATABASE_RUN: RunKind = {
  field: 'database',
  schema: z.object({ database: databaseSchema }),
  facts: factsOf,
  report: (run) => violationFirst(run, databaseReport(run, databaseSchema.parse(run.database))),
};

function factsOf(result: RunResult): RunFacts {
  const database = databaseSchema.parse(result.database);
  const [sweep] = result.sweeps;
  const otherRows = database.commit_levels.map(({ level, requests, successes, avg_latency_ms }) => ({
    row: `${levelNameOf(sweep?.cluster.store)}=${level}`,
    requests,
    successes,
    fails: requests - successes,
    avg_latency_ms,
  }));
  return {
    isComparedByPosition: true,
    estimatedQuorums: sweep === undefined ? [] : estimatedQuorums(database, sweep),
    otherRows,
    recommendation: 'kvctl recommends no setting for an existing database.',
  };
}
