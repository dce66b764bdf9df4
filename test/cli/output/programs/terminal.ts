/** What the programs of progress.slow.test.ts share. Each runs on a terminal of its own. */
import { Output } from '../../../../src/cli/output/output.ts';

export function openOutput(color: 'auto' | 'never'): Output {
  return new Output({ format: 'table', color, isQuiet: false }, process);
}

/** Calls the listener with each text that the list draws. */
export function onDraw(listener: (text: string) => void): void {
  const { stderr } = process;
  const write = stderr.write;
  stderr.write = (text: string | Uint8Array, ...rest: unknown[]): boolean => {
    listener(String(text));
    return Reflect.apply(write, stderr, [text, ...rest]);
  };
}

/** Ends a program that waits in vain, so that its test fails instead of hanging. */
export function failAfterOneMinute(): void {
  setTimeout(() => process.exit(1), 60_000).unref();
}
