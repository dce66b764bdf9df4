/** The dashboard on the containers of `docker compose up`. */
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { copyClone } from '../../../../support/compose-clone.ts';
import { composeCommand, docker } from '../../../../support/docker.ts';
import { requireDocker } from '../../../../support/require.ts';
import { useBrowser } from '../browser/browser.ts';
import { startDashboard } from '../browser/dashboard-process.ts';

const { newPage } = useBrowser();
const project = `kvctl-buttons-${process.pid}`;

function stateOfN6(): string {
  const filters = [`project=${project}`, 'service=n6'].flatMap((label) => ['--filter', `label=com.docker.compose.${label}`]);
  return docker('ps', '--all', '--format', '{{.State}}', ...filters).stdout;
}

test('the buttons of the dashboard kill, restart, pause and resume a container', { timeout: 600_000 }, async (context) => {
  requireDocker(context);
  // It is also the directory of the Compose file.
  const home = new Home();
  const compose = (line: string): Promise<unknown> => {
    const [program = '', ...words] = [...(composeCommand() ?? []), ...line.split(' ')];
    return execa(program, words, { cwd: home.path });
  };
  await copyClone(home.path, project, []);
  onTestFinished(async () => {
    await compose('down --volumes --timeout 1');
    docker('rmi', '--no-prune', project);
    home[Symbol.dispose]();
  });
  await compose('up --build -d');
  const { url } = await startDashboard(home, ['--rate', '0', '--port', `${await freePorts(1)}`]);
  const page = await newPage();
  page.setDefaultTimeout(90_000);
  await page.goto(url);
  for (const [button, state] of [
    ['Kill', 'exited'],
    ['Restart', 'running'],
    ['Pause', 'paused'],
    ['Resume', 'running'],
  ]) {
    if (button === 'Pause') await page.getByTitle('What can be done to n6').click();
    await page.getByRole('button', { name: `${button} n6`, exact: true, disabled: false }).click();
    await expect.poll(stateOfN6).toBe(state);
  }
});
