/** `kvctl quorum` after writes with a lower quorum, as a benchmark makes them, while a follower is down. */
import { expect, test } from 'vitest';
import { runHere } from '../../../cli/here.ts';
import { freePorts, until } from '../../../cluster/sandbox.ts';
import { homeOfTest } from '../../home-per-test.ts';

test('quorum and promote agree on the followers that a safe promotion needs', async () => {
  const home = homeOfTest();
  const kvctl = (line: string) => runHere(home, line.split(' '));
  const up = `up --followers 4 --quorum 1 --delay 0 --port ${await freePorts(5)}`;
  for (const line of [up, 'kill n3', 'put a 1', 'quorum 3', 'put a 2']) expect(await kvctl(line), line).toMatchObject({ exitCode: 0 });
  const lastLine = async () => (await kvctl('quorum')).stdout.trim().split('\n').at(-1) ?? '';
  await until('the leader misses n3', async () => (await lastLine()).includes('quorum 1'));
  expect(await lastLine()).toBe(
    'if the leader fails, a safe promotion needs responses from 4 of the 4 followers until all followers have the writes of quorum 1',
  );
  await kvctl('kill n1');
  expect(await kvctl('promote n2')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('with a quorum of 1') });
});
