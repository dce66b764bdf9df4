/** Returns the current directory; null if it was removed or cannot be read. For code that also works without one. */
export function workingDirectory(): string | null {
  try {
    return process.cwd();
  } catch {
    return null;
  }
}
