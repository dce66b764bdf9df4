/** The network is frozen between a load and a crash, so the crash loses the writes that were on their way. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { finished, type Home } from '../../cli/kvctl.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { expectWritesOnTheirWayLost, FAULTS_OF_LEADER } from '../frozen-crash.ts';
import { homeOfTest } from '../home-per-test.ts';

const OPTIONS = ['--initial-warmup', '0', '--no-report', '--out', 'run'];

function start(home: Home, scenario: object, ...options: string[]) {
  writeFileSync(join(home.path, 's.yaml'), JSON.stringify({ name: 's', ...scenario }));
  const child = home.start(['run', 's.yaml', ...OPTIONS, ...options]);
  return { child, ended: finished(child) };
}

const summaryOf = (home: Home): RunResult => JSON.parse(readFileSync(join(home.path, 'run/summary.json'), 'utf8'));

function linesOf<Line>(text: string): Line[] {
  return text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/** Returns null while the node does not respond. */
function statusAt(url: string): Promise<{ phase: string; epoch: number } | null> {
  return fetch(`${url}/status`).then(
    (response) => response.json() as Promise<{ phase: string; epoch: number }>,
    () => null,
  );
}

function isOlder(a: string, b: string): boolean {
  const [[epochA = 0, seqA = 0] = [], [epochB = 0, seqB = 0] = []] = [a, b].map((version) => version.split('.').map(Number));
  return epochA < epochB || (epochA === epochB && seqA < seqB);
}

test.each(FAULTS_OF_LEADER)('`%s` loses the writes that were on their way, also behind other steps', (fault) =>
  expectWritesOnTheirWayLost({ fault }),
);

test('in a sweep of delays at quorum 0, each row has lost the writes that a client finds missing at the new leader', async () => {
  const home = homeOfTest();
  const port = await freePorts(3);
  const successor = `http://127.0.0.1:${port + 1}`;
  // The last entry keeps the cluster as it is, until this test sends a write that must wait for the dead node.
  const after = [{ kill: 'leader' }, { promote: { node: 'n2', force: true } }, { wait: { until: 'waiting_writes>0', within: '120s' } }];
  const steps = [{ sweep: { delay: [500, 1000, 2000] }, load: { rate: 20, duration: '3s', keys: 100_000 }, after }];
  const { ended } = start(home, { metrics: ['lost'], cluster: { followers: 2, quorum: 0 }, steps }, '--port', `${port}`);
  const stored: Map<string, string>[] = [];
  for (let lastEpoch = 0; stored.length < 3; ) {
    const leadsAnew = async (): Promise<boolean> => {
      const status = await statusAt(successor);
      if (status?.phase !== 'open' || status.epoch === lastEpoch) return false;
      lastEpoch = status.epoch;
      return true;
    };
    await until('n2 is the new leader', leadsAnew, 120_000);
    const [, ...rows] = linesOf<{ key: string; version: string }>(await (await fetch(`${successor}/dump`)).text());
    stored.push(new Map(rows.map(({ key, version }) => [key, version])));
    await fetch(`${successor}/kv/done?quorum=2&timeout_ms=60000`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: '{"value":1}',
    }).catch(() => null);
  }
  const { exitCode, stderr } = await ended;
  expect(exitCode, stderr).toBe(0);
  const samples = linesOf<{ row: string; key: string; version: string }>(readFileSync(join(home.path, 'run/samples.ndjson'), 'utf8'));
  const rows = summaryOf(home).sweeps.flatMap(({ results }) => results);
  const missing = rows.map(({ row }, index) =>
    samples.filter((write) => write.row === row && isOlder(stored[index]?.get(write.key) ?? '0.0', write.version)),
  );
  expect(rows.map(({ lost }) => lost)).toEqual(missing.map(({ length }) => length));
  expect(missing.at(-1)).not.toEqual([]);
});

test('a large row keeps the values of its trace, although the leader is killed after it', async () => {
  const home = homeOfTest();
  // n3 is cut off, so what it lacks does not depend on the time of the kill.
  const steps = [
    { partition: 'n3' },
    { load: { writes: 7000, keys: 50, concurrency: 20 } },
    { put: { key: 'a', value: 1 } },
    { kill: 'n1' },
    { heal: 'all' },
    { promote: 'n2' },
    { get: { key: 'a', expect: { value: 1 } } },
  ];
  const cluster = { followers: 2, quorum: 1, delay: 0, store: 'memory' };
  const { exitCode, stdout, stderr } = await start(home, { cluster, steps, expect: { all: ['level==1', 'lost==0'] } }).ended;
  expect(exitCode, stdout + stderr).toBe(0);
  const { sweeps, expectations, lost_writes: total } = summaryOf(home);
  expect(sweeps[0]?.results[0]).toMatchObject({
    parity_method: { source: 'trace' },
    parity_at_last_ack: { match: 1, lag: 1, missing: 50 },
    replication_unacked: 7000,
    load: { has_new_leader: false, ended_without_leader: false },
  });
  expect(linesOf(readFileSync(join(home.path, 'run/trace.ndjson'), 'utf8'))).toHaveLength(7000);
  expect(expectations.map(({ step }) => step)).toEqual(['load', 'load', 'put', 'get']);
  expect(total).toMatchObject({ acknowledged: 7001, lost: 0, is_exact: true });
});

test('a row is stored before the steps that follow its load, and is kept if Ctrl-C ends them', async () => {
  const home = homeOfTest();
  const port = await freePorts(3);
  const steps = [{ load: { writes: 30 }, after: [{ promote: 'n2' }, { wait: '10m' }] }];
  const { child, ended } = start(home, { cluster: { followers: 2, delay: 0 }, steps }, '--port', `${port}`);
  await until('n2 leads', async () => (await statusAt(`http://127.0.0.1:${port + 1}`))?.phase === 'open', 120_000);
  const samples = join(home.path, 'run/samples.ndjson');
  const storedEarly = readFileSync(samples, 'utf8');
  // A run that is killed now leaves these files.
  const killed = await home.kvctl(['report', join(home.path, 'run')]);
  expect(killed.stdout).toContain('The run does not show whether writes were lost.');
  expect(killed.stdout).not.toContain('never began');
  child.kill('SIGINT');
  await ended;
  expect(linesOf(storedEarly)).toHaveLength(30);
  expect(summaryOf(home)).toMatchObject({ verdict: 'interrupted', sweeps: [{ results: [{ successes: 30 }] }] });
  expect(summaryOf(home).sweeps[0]?.results[0]?.lost_writes?.own).toEqual({ lost: 0, is_exact: false });
  expect(linesOf(readFileSync(samples, 'utf8'))).toHaveLength(30);
});

test('after a failover, the network runs while the former leader restarts', async () => {
  const home = homeOfTest();
  const port = await freePorts(3);
  // The `get` outlasts the failover without looking for the new leader, because this test writes its key only then.
  const steps = [{ kill: 'n1' }, { get: { key: 'go', node: 'n2', expect: { value: 1 }, within: '120s' } }, { restart: 'n1' }];
  const { ended } = start(home, { cluster: { followers: 2, quorum: 1, delay: 0, failover: '1s' }, steps }, '--port', `${port}`);
  const followers = [1, 2].map((offset) => `http://127.0.0.1:${port + offset}`);
  let leader: string | undefined;
  const findsLeader = async (): Promise<boolean> => {
    const statuses = await Promise.all(followers.map(statusAt));
    leader = followers.find((_, index) => statuses[index]?.phase === 'open');
    return leader !== undefined;
  };
  await until('a follower has taken over', findsLeader, 120_000);
  await fetch(`${leader}/kv/go`, { method: 'PUT', headers: { 'content-type': 'application/json' }, body: '{"value":1}' });
  const { exitCode, stderr } = await ended;
  expect(exitCode, stderr).toBe(0);
  const { freezes = [], marks } = summaryOf(home);
  const restartedMs = marks.find(({ kind }) => kind === 'restart')?.at_ms ?? 0;
  expect(freezes.filter(({ until_ms: untilMs }) => (untilMs ?? Infinity) >= restartedMs)).toEqual([]);
});

const LOAD = { load: { writes: 30, keys: 100_000 } };
const FORCED = { promote: { node: 'n3', force: true } };

test.each([
  ['a safe promotion', { quorum: 1 }, [{ kill: 'n1' }, { promote: 'n3' }]],
  ['a forced promotion, at the quorum of all followers', { quorum: 2 }, [{ kill: 'n1' }, FORCED]],
  ['a promotion while the leader runs', { quorum: 0 }, [{ promote: 'n3' }]],
  ['a restart of the leader', { quorum: 0 }, [{ restart: 'n1' }]],
  ['a pause of the leader', { quorum: 0 }, [{ pause: 'n1' }, { wait: '1ms' }, { resume: 'n1' }]],
  [
    'a restart of a former leader',
    { quorum: 1, failover: '1s' },
    [{ kill: 'n1' }, { wait: { until: 'leader!=none', within: '120s' } }, LOAD, { restart: 'n1' }],
  ],
])('no write is lost by %s, and the network runs afterwards', async (_, settings, faults) => {
  const home = homeOfTest();
  const steps = [LOAD, ...faults, { restart: 'followers' }, 'parity'];
  const scenario = { cluster: { followers: 2, delay: '20,n3=300', ...settings }, steps, expect: { all: ['lost_total==0'] } };
  const { exitCode, stdout, stderr } = await start(home, { ...scenario, accept_inconclusive: true }).ended;
  expect(exitCode, stdout + stderr).toBe(0);
  expect(summaryOf(home).lost_writes).toMatchObject({ lost: 0, is_exact: true });
});
