/** Runs more steps than a terminal has lines. Steps 0 and 20 show a detail, and last until the list is drawn again. */
import { failAfterOneMinute, onDraw, openOutput } from './terminal.ts';

let nextDraw = Promise.withResolvers<void>();
onDraw(() => nextDraw.resolve());
failAfterOneMinute();

const steps = Array.from({ length: 40 }, (_, number) => ({
  title: `step ${number}`,
  async run(progress: { detail: (text: string) => void }): Promise<void> {
    if (number % 20 !== 0) return;
    nextDraw = Promise.withResolvers<void>();
    progress.detail(`working on ${number}.`);
    await nextDraw.promise;
  },
}));
await openOutput('never').steps(steps);
