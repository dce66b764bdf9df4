/** What the executable does before it loads the command line. */
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';

test('under the runtime of Bun, kvctl says in one line that it needs Node', async () => {
  const asBun = 'data:text/javascript,process.versions.bun="1.3.0"';
  const ran = await execa(process.execPath, ['--import', asBun, join(packageRoot, 'bin', 'kvctl'), 'bench'], { reject: false });
  expect(ran).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringMatching(/^kvctl: Bun cannot run kvctl, which needs Node\.js.*$/),
  });
});
