/** `bench` and `parity` on users' own programs. Their containers are processes here (docker-stand-in.ts). */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { Row } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { runHere } from '../../../cli/here.ts';
import { finished, Home } from '../../../cli/kvctl.ts';
import { until } from '../../../cluster/sandbox.ts';
import { DockerStandIn } from '../../../support/docker-stand-in.ts';
import { startStore, usual } from '../labs/small-store.ts';

/** The leader refuses a quorum below a majority, and one of the three followers keeps the first value of each key. */
const service = (environment: string) =>
  `{ image: node, volumes: ["./server.mjs:/server.mjs:ro"], expose: [8000], command: [node, /server.mjs], environment: { ${environment} } }`;
const FILE = `services:
  leader: ${service('ROLE: leader, ODD: majority, WRITE_QUORUM: 3, MIN_DELAY: 0, MAX_DELAY: 30, FOLLOWERS: "http://f1:8000,http://f2:8000,http://f3:8000"')}
  f1: ${service('ROLE: follower')}
  f2: ${service('ROLE: follower, ODD: keeps-first')}
  f3: ${service('ROLE: follower')}
`;

function handIn(home: Home): string {
  const root = join(home.path, 'my lab');
  mkdirSync(root);
  copyFileSync(join(packageRoot, 'test/extensions/programs/labs/testdata/server.mjs'), join(root, 'server.mjs'));
  writeFileSync(join(root, 'docker-compose.yml'), FILE);
  return root;
}

test('a directory is measured at each quorum that it takes, its replicas are compared, and nothing remains', {
  timeout: 300_000,
}, async () => {
  using home = new Home();
  await using docker = await DockerStandIn.start();
  const words = ['bench', handIn(home), ...'--quorums 1,2 --writes 30 --delay 0-20 -o json'.split(' '), '--out', join(home.path, 'run')];
  const { exitCode, stdout } = await runHere(home, words, { env: { PATH: docker.path } });
  const { results, parity, lab, cluster } = JSON.parse(stdout);
  expect({ exitCode, delay: cluster.delay, api: lab.api }).toEqual({
    exitCode: 3,
    delay: '0-20',
    api: 'POST /write and GET /read?key={key}',
  });
  const [refused, measured] = results as [Row, Row];
  expect(refused).toMatchObject({ requests: 0, avg_latency_ms: null, not_set: expect.stringContaining('WRITE_QUORUM must be a majority') });
  expect(measured).toMatchObject({ requests: 30, successes: 30, model_ms: 10, may_be_away: 1 });
  expect(measured.not_set).toBeUndefined();
  expect(parity.map(({ node, status }: { node: string; status: string }) => `${node} ${status}`)).toEqual([
    'f1 match',
    'f2 mismatch',
    'f3 match',
  ]);
  const [{ node, follower, writes }] = lab.differences;
  expect({ node, isWritten: writes.some(({ value }: { value: string }) => value === follower) }).toEqual({ node: 'f2', isWritten: true });
  expect(readFileSync(join(home.path, 'run', 'summary.md'), 'utf8')).toMatch(
    /At quorum 2, the cause of the differences is unknown.*a follower ignores the later write/,
  );
  expect(lab.check_args).toEqual([join(home.path, 'my lab')]);
  expect(docker.left).toEqual([]);

  const compared = await runHere(home, ['parity', join(home.path, 'my lab')], { env: { PATH: docker.path } });
  expect(compared).toMatchObject({
    exitCode: 3,
    stdout: expect.stringMatching(/f2 +mismatch .*2 of 3 followers are in sync.*and f2 has "v/s),
  });
  expect(docker.left).toEqual([]);
});

test('Ctrl-C during the writes keeps what was measured until then', async () => {
  using home = new Home();
  let writes = 0;
  const data = new Map<string, unknown>();
  const leader = await startStore((request) => {
    writes += Number(request.call.startsWith('POST'));
    return usual(request, data);
  });
  const follower = await startStore(usual, { data });
  const words = ['--leader', leader.url, '--follower', `f=${follower.url}`, '--quorums', '1', '--writes', '100000', '--out', 'run'];
  const child = home.start(['bench', ...words]);
  const ending = finished(child);
  await until('the load has begun', () => writes > 200);
  child.kill('SIGINT');
  const { exitCode, stderr } = await ending;
  expect(exitCode, stderr).toBe(105);
  const [row] = JSON.parse(readFileSync(join(home.path, 'run', 'summary.json'), 'utf8')).sweeps[0].results;
  expect(row.successes).toBeGreaterThan(100);
});
