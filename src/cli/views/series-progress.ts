/** Shows one run of a series as one line of progress, which names the current step on a terminal. */

import type { ExperimentEvent } from '../../bench/execute/execute-plan.ts';
import type { ExperimentPlan } from '../../bench/plan/plan.ts';
import type { RunObserver } from '../../bench/run-experiment.ts';
import type { ProgressText } from '../../io/progress.ts';

export class SeriesProgress implements RunObserver {
  readonly #title: string;
  readonly #line: ProgressText;
  readonly #warn: (text: string) => void;
  #steps: ExperimentPlan['steps'] = [];
  #doing = '';

  constructor(title: string, line: ProgressText, warn: (text: string) => void) {
    this.#title = title;
    this.#line = line;
    this.#warn = warn;
  }

  onStart({ steps }: ExperimentPlan): void {
    this.#steps = steps;
  }

  onEvent(event: ExperimentEvent): void {
    if (event.kind === 'opening') this.#show(event.text);
    if (event.kind === 'progress' && event.step === null && event.doing.phase === 'warmup') this.#show('warm-up');
    if (event.kind === 'progress' && event.step !== null)
      this.#show(this.#steps.find(({ step }) => step === event.step)?.title ?? event.step);
    if (event.kind !== 'warning') return;
    this.#warn(event.text);
    // A terminal holds back other output until the run ends.
    this.#line.detail(`warning: ${event.text}`);
  }

  onEnd(): Promise<void> {
    this.#line.title(this.#title);
    return Promise.resolve();
  }

  whileReporting<Report>(write: () => Promise<Report | null>): Promise<Report | null> {
    return write();
  }

  /** Each request is an event, and a redraw would take time from the load generator. */
  #show(doing: string): void {
    if (doing !== this.#doing) this.#line.title(`${this.#title}: ${doing}`);
    this.#doing = doing;
  }
}
