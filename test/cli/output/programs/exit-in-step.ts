/** Writes a message during a step, and exits before the step ends. */
import { openOutput } from './terminal.ts';

await openOutput('auto').step('writing', async () => {
  process.stderr.write('3 keys were written\n');
  process.exit();
});
