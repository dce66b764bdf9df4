/** `kvctl env` on a cluster of kvctl's own store, and without a cluster. */
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { listNames } from '../../../../src/cluster/state/state-file.ts';
import { cliFixture, namesOfNodes } from '../../../cli/fixture.ts';
import { succeed } from '../../../cli/here.ts';
import { Home } from '../../../cli/kvctl.ts';
import { freePorts } from '../../../cluster/sandbox.ts';
import { has } from '../../../support/capabilities.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { isWindows } from '../../../support/windows.ts';

goldenTests(import.meta, async () => {
  const fixture = cliFixture();
  const { home, names, env } = fixture;
  Object.assign(names, namesOfNodes(await freePorts(1)));
  // Without Docker, `env` finds no containers of this machine.
  if (has('/proc')) env['PATH'] = home.path;
  const checkEnd = async (): Promise<void> => {
    for (const name of listNames(home.path)) await succeed(home, 'down', '-n', name);
  };
  return { ...fixture, checkEnd };
});

test.for([
  { cause: 'the runtime is Bun', preload: 'process.versions.bun="1.3.0"', exitCode: 1 },
  { cause: 'Node is too old', preload: 'Object.defineProperty(process.versions,"node",{value:"16.20.0"})', exitCode: 1 },
  {
    cause: 'Ctrl-C ends it',
    preload: 'process.on("newListener",(n)=>n==="SIGHUP"&&queueMicrotask(()=>process.emit("SIGINT")))',
    exitCode: 105,
  },
])('`env` prints false if $cause', async ({ preload, exitCode }, ctx) => {
  if (isWindows) ctx.skip('needs a POSIX shell');
  using home = new Home();
  const args = ['--import', `data:text/javascript,${preload}`, join(packageRoot, 'bin', 'kvctl'), 'env'];
  expect(await execa(process.execPath, args, { env: home.env(), reject: false })).toMatchObject({ exitCode, stdout: 'false' });
});
