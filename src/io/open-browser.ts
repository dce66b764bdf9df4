/**
 * Opens the file or URL of its argument with `BROWSER`, or else in the default browser, and exits with 1 if that fails. It is a program
 * of its own, because `open` passes the working directory and inherited files on to a browser that outlives kvctl.
 */
import { once } from 'node:events';
import { delimiter, isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import open, { openApp } from 'open';
import { convertWslPathToWindows, isWsl } from 'wsl-utils';

/** @param browser a program, or a command line in which `%s` stands for the page; empty for the default browser */
async function launch(browser: string, page: string): ReturnType<typeof open> {
  if (browser === '') return open(page);
  const path = isWsl && browser.includes('.exe') ? await convertWslPathToWindows(page) : page;
  // On Windows, `open` would pass a path with spaces as several arguments.
  const target = !isWsl && isAbsolute(path) && path.includes(' ') ? pathToFileURL(path).href : path;
  if (!browser.includes('%s')) return open(target, { app: { name: browser } });
  const [program = '', ...words] = browser.trim().split(/\s+/);
  return openApp(program, { arguments: words.map((word) => word.split('%s').join(target)) });
}

for (const browser of (process.env['BROWSER'] ?? '').split(delimiter)) {
  const launcher = await launch(browser, process.argv[2] ?? '').catch(() => null);
  launcher?.ref();
  if (launcher?.exitCode === null) await once(launcher, 'exit');
  if (launcher?.exitCode === 0) process.exit(0);
}
process.exitCode = 1;
