/** What the executable does before it loads the command line. */
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { isWindows } from '../support/windows.ts';
import { Home } from './kvctl.ts';

test('under the runtime of Bun, kvctl says in one line that it needs Node', async () => {
  const asBun = 'data:text/javascript,process.versions.bun="1.3.0"';
  const ran = await execa(process.execPath, ['--import', asBun, join(packageRoot, 'bin', 'kvctl'), 'bench'], { reject: false });
  expect(ran).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringMatching(/^kvctl: Bun cannot run kvctl, which needs Node\.js.*$/),
  });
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
