/** Runs the programs with which a system reports its state. This does not use execa, which every node would then have to contain. */
import { fileError } from '../file-error.ts';

/** Searched after PATH. macOS has `ioreg` and `lsof` in /usr/sbin, which the PATH of cron lacks. On Windows, programs are named by their paths. */
const SYSTEM_PATH = '/usr/bin:/bin:/usr/sbin:/sbin';

/** Language and time zone are fixed, because the output is parsed. */
function options() {
  return {
    env: { PATH: [process.env['PATH'], SYSTEM_PATH].filter(Boolean).join(':'), LC_ALL: 'C', TZ: 'UTC0' },
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
    windowsHide: true,
  } as const;
}

/** Returns what the program prints, whatever its exit code; an empty text if it cannot run. */
export function outputOf(program: string, args: readonly string[]): string {
  return process.getBuiltinModule('node:child_process').spawnSync(program, args, options()).stdout ?? '';
}

/** Like `outputOf`, but throws if the program cannot run or is killed. Use it where an empty text would mean that a process is gone. */
export function requireOutputOf(program: string, args: readonly string[]): string {
  const { error, signal, stdout } = process.getBuiltinModule('node:child_process').spawnSync(program, args, options());
  if (error === undefined && signal === null) return stdout;
  throw fileError(`expected to run ${program}`, error ?? new Error(`${signal}`));
}
