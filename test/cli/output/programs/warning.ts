/** Warns during a run, and ends the run only when the warning has been drawn. */
import type { ExperimentPlan } from '../../../../src/bench/plan/plan.ts';
import { RunProgress } from '../../../../src/cli/views/run-progress.ts';
import { failAfterOneMinute, onDraw, openOutput } from './terminal.ts';

const WARNING = 'others write';
const EMPTY_PLAN = { kind: 'bench', testbed: { kind: 'running', view: { store: 'sqlite' } }, steps: [] } as unknown as ExperimentPlan;

const progress = new RunProgress(openOutput('never'));
onDraw((text) => {
  if (text.includes(WARNING)) void progress.onEnd('done').then(() => process.exit());
});
failAfterOneMinute();
progress.onStart(EMPTY_PLAN);
setInterval(() => progress.onEvent({ kind: 'warning', text: WARNING }), 50);
