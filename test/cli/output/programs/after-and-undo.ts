/** Shows the progress of a scenario with `after`, of whose entries the last one fails. */
import type { RunResult } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { readScenario } from '../../../../src/bench/scenario/files.ts';
import { planScenario } from '../../../../src/bench/scenario/plan-scenario.ts';
import { RunProgress } from '../../../../src/cli/views/run-progress.ts';
import { openOutput } from './terminal.ts';

const plan = planScenario(await readScenario('lost-writes'), { clusterName: 'test', target: null, seed: null });
if (!plan.ok) throw new Error(plan.message);
const { steps } = plan.value;
const result = { sweeps: [], expectations: [], steps: [{ step: steps.at(-1)?.step, status: 'failed' }] } as unknown as RunResult;
const progress = new RunProgress(openOutput('never'));
progress.onStart(plan.value);
progress.onEvent({ kind: 'ready' });
for (const step of steps) progress.onEvent({ kind: 'finished', step, text: '', result });
await progress.onEnd('done');
