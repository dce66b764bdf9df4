/**
 * Controls the optimising compilers of V8 in this process, so that their threads do not take a core from a measured write
 * (`npm run bench overhead`). A V8 that does not know a flag prints a message and continues.
 */
import { setFlagsFromString } from 'node:v8';
import type { CompilerMode } from '../lib/compiler-mode.ts';

const FLAGS: Readonly<Record<CompilerMode, readonly string[]>> = {
  early: ['--no-turbofan', '--maglev', '--invocation-count-for-maglev=40', '--minimum-invocations-after-ic-update=20'],
  off: ['--no-turbofan', '--no-maglev'],
  usual: ['--turbofan', '--maglev', '--invocation-count-for-maglev=400', '--minimum-invocations-after-ic-update=500'],
};

export function setCompilerMode(mode: CompilerMode): void {
  // One at a time, because V8 ignores the flags after one that it does not know.
  for (const flag of FLAGS[mode]) setFlagsFromString(flag);
}
