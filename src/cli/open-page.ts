/** Shows a page in the user's browser. */

import { resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { execa } from 'execa';
import { resolveEntry } from '#entry';
import { host } from '../io/host/host.ts';
import type { Context } from './context.ts';

/** An opener that has not failed by then has found a browser, and may run as long as that, in ms. */
const FAILURE_MS = 3_000;
/** An opener that is not detached ends with kvctl, so kvctl waits longer for it, in ms. */
const ATTACHED_MS = 30_000;

/**
 * Opens a file or an address in the browser, or warns if there is none. Does nothing after Ctrl-C.
 * @param shown what the user can open instead, if that is something else
 */
export async function openPage({ out, signal }: Context, page: string, shown = page): Promise<void> {
  if (signal.aborted) return;
  const { outlivingCommand } = await import('../io/outliving-command.ts');
  const [file, ...args] = outlivingCommand([process.execPath, resolveEntry('io/open-browser'), URL.canParse(page) ? page : resolve(page)]);
  // On Windows, a detached opener has no console, so its PowerShell would open a window. An attached one has a hidden console.
  const detached = host.sharesCtrlC;
  // The browser must outlive kvctl, and its many messages must not appear on stderr. It starts in another directory, because it
  // would keep the present one from being unmounted.
  const opener = execa(file, args, { detached, windowsHide: true, stdio: 'ignore', cwd: '/', reject: false });
  const patienceMs = detached ? FAILURE_MS : ATTACHED_MS;
  const isOpened = await Promise.race([opener.then(({ failed }) => !failed), delay(patienceMs, true, { ref: false })]);
  opener.nodeChildProcess.unref();
  if (!isOpened) out.warn(`could not start a browser: open ${shown} yourself, or set BROWSER to the program of one`);
}
