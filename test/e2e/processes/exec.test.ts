/** The quickest case of `kvctl exec` on real processes. exec-as-shell.slow.test.ts has those with signals. */
import { expect, test } from 'vitest';
import { needs } from '../../support/capabilities.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const EXEC = ['exec', '--followers', '0', '--wait-timeout', '100s', '--'];

test('open files of the caller keep their numbers', async (ctx) => {
  needs(ctx, '/proc');
  const prefix = ['bash', '-c', 'exec "$@" 3>&1 12< <(echo twelve)', 'bash'];
  const ran = await home.kvctl([...EXEC, 'bash', '-c', 'cat /dev/fd/12; echo three >&3'], { prefix });
  expect([ran.exitCode, ran.stdout], ran.stderr).toEqual([0, 'twelve\nthree\n']);
});
