/** A database replicates by a stream, so a lower delay applies only when the messages with the earlier delay have arrived. */
import { expect, test } from 'vitest';
import { runHere, succeed } from '../../../../cli/here.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';

homePerTest();

test('network says that earlier messages still wait for the old delay', async (ctx) => {
  requireEngine(ctx, 'redis');
  await succeed(home, 'up', '--engine', 'redis', '--followers', '1', '--quorum', '0', '--delay', '0', '--port', `${await freePorts(8)}`);
  const note = 'earlier messages to n2 keep the old delay';
  expect((await runHere(home, ['network', '--delay', '600000'])).stderr).not.toContain(note);
  await succeed(home, 'put', 'a', '1');
  expect((await runHere(home, ['network', '--delay', '0'])).stderr).toContain(note);
  expect((await runHere(home, ['network'])).stderr).toContain(note);
}, 120_000);
