// Writes run directories as `bench` and `run` do, but from the fixtures of the report's tests, which saves minutes of measuring.

import type { DurabilityTrial } from '../../../src/bench/analysis/durability.ts';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { RUN_FILES, RUN_FORMAT, RunDirectory } from '../../../src/bench/run-folder/layout.ts';

interface Kept {
  readonly result: RunResult;
  readonly samples: readonly object[];
  readonly trace: readonly object[];
  readonly trials?: readonly DurabilityTrial[] | undefined;
  readonly environment?: Readonly<Record<string, string>> | undefined;
  readonly outcome?: object | undefined;
}

const COMMANDS = { bench: 'bench', run: 'run lab-2', durability: 'bench --durability', chaos: 'chaos' } as const;

/** Creates `dir` if necessary. */
export async function writeRunFolder(dir: string, { result, samples, trace, trials = [], environment, outcome }: Kept): Promise<void> {
  const run = new RunDirectory(dir, null);
  await run.writeJson(RUN_FILES.spec, { seed: 1 });
  await run.writeJson(RUN_FILES.environment, environment ?? { kvctl: '0.1.0', node: 'v24.0.0', processors: '2 x a test' });
  const ended = { ended_at: '2025-11-21T01:46:01Z', exit_code: 0, error: null, remarks: [] };
  const command = `kvctl ${COMMANDS[result.kind]} --seed 1`;
  const begun = { format: RUN_FORMAT, ending: 'complete', command, started_at: '2025-11-21T01:45:01Z' };
  await run.writeJson(RUN_FILES.outcome, { ...begun, ...ended, ...outcome });
  await run.writeJson(RUN_FILES.summary, result);
  if (samples.length > 0) await run.appendRows(RUN_FILES.samples, samples);
  if (trace.length > 0) await run.appendRows(RUN_FILES.trace, trace);
  if (trials.length > 0) await run.appendRows(RUN_FILES.trials, trials);
}
