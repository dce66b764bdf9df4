import type { ChildProcess } from 'node:child_process';
import { onTestFinished } from 'vitest';
import type { Home } from '../../../../cli/kvctl.ts';

/** Returns the address that `kvctl dashboard -o json` prints when it is ready. */
export async function urlOf(dashboard: ChildProcess): Promise<string> {
  const said = await new Promise<string>((resolve, reject) => {
    dashboard.stdout?.setEncoding('utf8').once('data', resolve);
    dashboard.once('exit', (code) => reject(new Error(`the dashboard ended with exit code ${code}`)));
  });
  return (JSON.parse(said) as { url: string }).url;
}

/** Starts `kvctl dashboard`, which ends with the current test at the latest. */
export async function startDashboard(home: Home, options: readonly string[]): Promise<{ url: string; end: () => Promise<void> }> {
  const dashboard = home.start(['dashboard', ...options, '-o', 'json']);
  const ended = new Promise((resolve) => dashboard.once('close', resolve));
  const end = async (): Promise<void> => {
    dashboard.kill('SIGINT');
    await ended;
  };
  onTestFinished(end);
  return { url: await urlOf(dashboard), end };
}
