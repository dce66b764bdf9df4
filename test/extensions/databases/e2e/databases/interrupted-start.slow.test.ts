import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EXIT } from '../../../../../src/lib/errors.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { requireEngine } from '../../../../support/require.ts';

test('Ctrl-C while the data are created is not reported as a failure of the database', async (ctx) => {
  requireEngine(ctx, 'postgres');
  using home = new Home();
  // A terminal sends the signal to kvctl, and to the program that it runs.
  writeFileSync(join(home.path, 'cp'), '#!/bin/sh\nkill -INT $PPID $$\n', { mode: 0o755 });
  const args = ['up', '--engine', 'postgres', '--followers', '1', '--port', `${await freePorts(8)}`];
  const { exitCode, stderr } = await home.kvctl(args, { env: { PATH: `${home.path}:${process.env['PATH']}` } });
  expect([exitCode, stderr.match(/^kvctl: .*/gm)]).toEqual([
    EXIT.interrupted,
    ['kvctl: interrupted while preparing the data of the nodes'],
  ]);
});
