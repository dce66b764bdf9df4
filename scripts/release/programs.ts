/** Runs the programs of a release. Both functions throw an error that names the command if it fails. */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';

/** Shows the command and its output. npm may ask for a one-time password. */
export function run(program: string, args: readonly string[], cwd: string): void {
  const command = [program, ...args].join(' ');
  process.stdout.write(`\n=== ${command}\n`);
  requireSuccess(command, spawnSync(program, args, { cwd, stdio: 'inherit', encoding: 'utf8' }));
}

/** Returns the output of the command. */
export function output(program: string, args: readonly string[], cwd: string): string {
  const ran = spawnSync(program, args, { cwd, encoding: 'utf8' });
  requireSuccess([program, ...args].join(' '), ran);
  return ran.stdout.trim();
}

function requireSuccess(command: string, { error, status, signal, stderr }: SpawnSyncReturns<string>): void {
  if (error !== undefined) throw new Error(`\`${command}\` did not start: ${error.message}`);
  if (status !== 0) throw new Error(`\`${command}\` ended with ${status ?? signal}\n${stderr ?? ''}`.trim());
}
