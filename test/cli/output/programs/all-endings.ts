/** Runs steps that succeed, throw, give up, and get Ctrl-C. */
import { once } from 'node:events';
import { openOutput } from './terminal.ts';

const output = openOutput('auto');

const port = await output.step('starting six nodes', async (progress) => {
  progress.detail('n1 listens');
  progress.title('six nodes listen');
  return 8000;
});

const secondFails = [
  { title: 'quorum 1', run: () => Promise.resolve() },
  { title: 'quorum 2', run: () => Promise.reject(new Error('it broke')) },
  { title: 'quorum 3', run: () => Promise.resolve() },
];
await output.steps(secondFails).catch((error: Error) => output.note(`caught: ${error.message}`));

const isSuccess = (): boolean => false;
const attempts = await output.step('waiting in vain', async () => 2, isSuccess);
output.note(`gave up after ${attempts}`);

await output.step('interrupted', async () => {
  // A listener for a signal does not keep a process running.
  const keepAlive = setInterval(() => undefined, 1_000);
  const interrupt = once(process, 'SIGINT');
  process.kill(process.pid, 'SIGINT');
  await interrupt;
  clearInterval(keepAlive);
});

output.result({ table: () => `port ${port}`, json: {} });
