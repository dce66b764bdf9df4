/** Runs the programs with which a system reports its state. This does not use execa, which every node would then have to contain. */

/** Language and time zone are fixed, because the output is parsed. */
function options() {
  return { env: { PATH: process.env['PATH'], LC_ALL: 'C', TZ: 'UTC0' }, encoding: 'utf8', maxBuffer: 2 ** 26, windowsHide: true } as const;
}

/** Returns what the program prints, whatever its exit code; an empty text if it cannot run. */
export function outputOf(program: string, args: readonly string[]): string {
  return process.getBuiltinModule('node:child_process').spawnSync(program, args, options()).stdout ?? '';
}

/** Like `outputOf`, without blocking the event loop. */
export function awaitOutputOf(program: string, args: readonly string[]): Promise<string> {
  const { execFile } = process.getBuiltinModule('node:child_process');
  return new Promise((resolve) => execFile(program, args, options(), (_error, stdout) => resolve(stdout)));
}
