/** What tests must do differently on Windows. posix-only.ts lists those that cannot run there. */

export const isWindows = process.platform === 'win32';

/** Returns a text in which, on Windows, the separators of paths and the quotes of its shell do not count. Apply it to both sides. */
export function comparable(text: string): string {
  return isWindows ? text.replace(/\\+/g, '/').replace(/`[^`\n]*`/g, (command) => command.replace(/["']/g, '')) : text;
}
