/** What tests must do differently on Windows. posix-only.ts lists those that cannot run there. */
import { writeFileSync } from 'node:fs';

export const isWindows = process.platform === 'win32';

/** Returns a text in which, on Windows, the separators of paths and the quotes of its shell do not count. Apply it to both sides. */
export function comparable(text: string): string {
  return isWindows ? text.replace(/\\+/g, '/').replace(/`[^`\n]*`/g, (command) => command.replace(/["']/g, '')) : text;
}

/** Writes a program for PATH, which runs this JavaScript. */
export function writeProgram(path: string, source: string): void {
  writeFileSync(`${path}.cjs`, source);
  if (isWindows) writeFileSync(`${path}.cmd`, '@node "%~dpn0.cjs" %*\r\n');
  else writeFileSync(path, `#!/bin/sh\nexec "${process.execPath}" "$0.cjs" "$@"\n`, { mode: 0o755 });
}
