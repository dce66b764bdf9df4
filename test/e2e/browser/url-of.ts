import type { ChildProcess } from 'node:child_process';

/** Returns the address that `kvctl dashboard -o json` prints when it is ready. */
export async function urlOf(dashboard: ChildProcess): Promise<string> {
  const said = await new Promise<string>((resolve, reject) => {
    dashboard.stdout?.setEncoding('utf8').once('data', resolve);
    dashboard.once('exit', (code) => reject(new Error(`the dashboard ended with exit code ${code}`)));
  });
  return (JSON.parse(said) as { url: string }).url;
}
