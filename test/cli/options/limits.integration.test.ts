/** `--expect`, `--fail-on` and `--ping` as the user of `kvctl bench` sees them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sharedHome } from '../../e2e/home-per-test.ts';
import { startHere } from '../../support/nodes-here.ts';
import { TOKEN } from '../../support/real-node.ts';
import { runHere } from '../here.ts';

const home = sharedHome();

test.each([
  { option: '--expect', exitCode: 0, warns: false },
  { option: '--fail-on', exitCode: 99, warns: true },
])('$option "p(95)<20s" exits with $exitCode for writes of 30 ms', async ({ option, exitCode, warns }) => {
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  const words = ['bench', '--leader', cluster.leader.url, '--delay', '30', '--writes', '5', '--out', join(home.path, option.slice(2))];
  const ran = await runHere(home, [...words, '-q', option, 'p(95)<20s'], { env: { KVCTL_WARM_UP_WRITES: '1', KVCTL_TOKEN: TOKEN } });
  expect(ran.exitCode, ran.stderr).toBe(exitCode);
  expect(/slow or failed writes pass\. For the opposite, use --expect ['"]p\(95\)<20s['"]/.test(ran.stderr)).toBe(warns);
});

test('--ping names the host of each follower, and warns about loss even with -q', async () => {
  const file = join(home.path, 'pings.txt');
  const replies = [1, 4].map((sequence) => `64 bytes from 198.51.100.7: icmp_seq=${sequence} ttl=64 time=2 ms`);
  writeFileSync(file, ['PING db2 (198.51.100.7): 56 data bytes', ...replies].join('\r\n'));
  const warning = 'warning: --ping: n2: 50 % of the packets were lost; the delays do not include that\n';
  expect((await runHere(home, ['bench', '--dry-run', '--ping', file])).stderr).toContain(`--ping: n2 = db2 (198.51.100.7)\n${warning}`);
  expect(await runHere(home, ['bench', '--dry-run', '--ping', file, '-q'])).toMatchObject({ exitCode: 0, stderr: warning });
});
