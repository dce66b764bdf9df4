/** What commands say about a cluster without a leader. */
import { expect, test } from 'vitest';
import { runHere } from '../../cli/here.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { homeOfTest } from '../home-per-test.ts';

test('if the leader and most nodes have lost their data, status names no leader, and advises a promotion that works', async () => {
  const home = homeOfTest();
  const kvctl = (line: string) => runHere(home, line.split(' '));
  expect(await kvctl(`up --followers 2 --quorum 2 --delay 0 --port ${await freePorts(3)}`)).toMatchObject({ exitCode: 0 });
  expect(await kvctl('put a 1')).toMatchObject({ exitCode: 0 });
  expect(await kvctl('restart n1,n2 --purge --force --wait-timeout 1s')).toMatchObject({ exitCode: 4 });
  let status = '';
  await until('n1 has found that n3 has data, and n2 answers', async () => {
    status = (await kvctl('status')).stdout;
    return /^n1 waits: this node holds no data/m.test(status) && /^n2 waits/m.test(status) && !status.includes('unreachable');
  });
  expect(status).toMatch(
    /^cluster "default": no leader\n(.*\n)+n1 +candidate +no data .*\nn2 +follower +no data .*\nn3 +follower +running /,
  );
  expect(status).not.toContain('added after');
  expect(status.match(/(?<=`kvctl )[^`]+(?=`)/g)).toEqual(['promote n3 --force']);
  expect((await kvctl('put a 2')).stderr.match(/(?<=`kvctl )[^`]+(?=`)/g), 'a write gets the same advice').toEqual(['promote n3 --force']);
  expect(await kvctl('promote n3 --force')).toMatchObject({ exitCode: 0 });
  expect((await kvctl('status')).stdout).toMatch(/^cluster "default": leader n3/);
  expect(await kvctl('get a')).toMatchObject({ stdout: '1\n' });
});

test('a committed read at a follower says that the follower has refused it, and that there is no leader', async () => {
  const home = homeOfTest();
  const kvctl = (line: string) => runHere(home, line.split(' '));
  expect(await kvctl(`up --followers 2 --delay 0 --port ${await freePorts(3)}`)).toMatchObject({ exitCode: 0 });
  expect(await kvctl('kill n1')).toMatchObject({ exitCode: 0 });
  expect(await kvctl('get a --node n2 --read committed')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/^kvctl: a follower has refused the request: there is no leader\n.*`kvctl restart n1`/),
  });
});
