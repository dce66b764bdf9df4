import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { processorTimeOfTree } from '../../../src/io/host/linux-processor-time.ts';
import { needs } from '../../support/capabilities.ts';

/** Uses 100 ms of processor time, prints its total, and ends with its input. */
const WORKER = `const usedMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
while (usedMs() < 100); console.log(usedMs()); process.stdin.resume()`;
/** Four times of /proc are rounded down to 10 ms. */
const ROUNDING_MS = 40;

test('the processor time of a tree has that of a child, also after its end', async (context) => {
  needs(context, '/proc');
  const parent = spawn('sh', ['-c', '"$0" -e "$1"; echo ended; kill -STOP $$', process.execPath, WORKER]);
  onTestFinished(() => void parent.kill('SIGKILL'));
  const pid = parent.pid as number;
  const usedMs = Number(`${await once(parent.stdout, 'data')}`);
  expect(processorTimeOfTree(pid)).toBeGreaterThan(usedMs - ROUNDING_MS);

  parent.stdin.end();
  await once(parent.stdout, 'data');
  expect(processorTimeOfTree(pid)).toBeGreaterThan(usedMs - ROUNDING_MS);

  parent.kill('SIGKILL');
  await once(parent, 'exit');
  expect(processorTimeOfTree(pid)).toBeNull();
});
