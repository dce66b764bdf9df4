/** Counts the writes of a benchmark by the versions that the leader gives out, and holds them against what the benchmark says. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { runHere, succeed } from '../../cli/here.ts';
import { finished, MEASURED } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { sharedHome } from '../home-per-test.ts';

const home = sharedHome();
/** Without the variable that shortens the warm-up in other tests. */
const env = { KVCTL_WARM_UP_WRITES: '' };
const MEASURED_WRITES = 10;

beforeAll(async () => {
  await succeed(home, ...`up --followers 1 --quorum 1 --delay 0 --store memory --port ${await freePorts(2)}`.split(' '));
});

async function nextSeq(): Promise<number> {
  const { version } = JSON.parse(await succeed(home, 'put', 'marker', '1', '-o', 'json'));
  return Number(version.split('.')[1]);
}

test.each([
  { options: [], writes: 2_000, plan: 'warm-up   2000 unmeasured writes', method: '2000 unmeasured writes before the measurement.' },
  {
    options: ['--initial-warmup', '7'],
    writes: 7,
    plan: 'warm-up   7 unmeasured writes',
    method: '7 unmeasured writes before the measurement.',
  },
  { options: ['--initial-warmup', '0'], writes: 0, plan: 'warm-up   none', method: 'none.' },
])(
  'bench $options makes the $writes unmeasured writes that its plan, progress and report name',
  async ({ options, writes, plan, method }) => {
    const folder = join(home.path, `run-${writes}`);
    await succeed(home, 'bench', '--restore');
    const before = await nextSeq();
    const words = ['bench', '--quorums', '1', '--keys', '1', '--writes', `${MEASURED_WRITES}`, '--out', folder, ...options];
    const { exitCode, stderr } = await runHere(home, words, { env });
    expect(MEASURED, stderr).toContain(exitCode);
    expect((await nextSeq()) - before - 1).toBe(writes + MEASURED_WRITES);
    expect(stderr).toContain(plan);
    expect(stderr.includes(`warm-up: ${writes} writes`)).toBe(writes > 0);
    expect(readFileSync(join(folder, 'summary.md'), 'utf8')).toContain(`**Warm-up**: ${method}`);
  },
);

test('a temporary cluster gets exactly the number of writes that was asked for, although they are sent in rounds', async () => {
  const folder = join(home.path, 'temporary');
  const words = ['run', 'lab-2', '--initial-warmup', '13', '--out', folder, '--no-report'];
  const small = ['cluster.followers=1', 'cluster.quorum=1', 'cluster.network.delay=0', 'steps.0.sweep.quorum=1', 'steps.0.load.writes=1'];
  await runHere(home, [...words, ...[...small, 'expect={}'].flatMap((value) => ['--set', value])], { env });
  const [first] = readFileSync(join(folder, 'samples.ndjson'), 'utf8').split('\n');
  expect(JSON.parse(first ?? '').version).toBe('1.14');
  expect(JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8')).initial_warmup_writes).toBe(13);
});

test('a temporary cluster rehearses a row with short delays, records its writes, and then has its own settings again', async () => {
  const folder = join(home.path, 'rehearsed');
  const file = join(home.path, 'rehearsed.yaml');
  const steps = [{ load: { writes: 1 } }, { sweep: { delay: ['0'], quorum: [0] }, load: { writes: 5_000, concurrency: 50 } }];
  writeFileSync(file, JSON.stringify({ name: 'rehearsed', cluster: { followers: 1, store: 'memory', delay: '50' }, steps }));
  const { stderr } = await runHere(home, ['run', file, '--out', folder, '--no-report'], { env });
  expect(stderr).toContain('warm-up   6500 unmeasured writes');
  const summary = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8'));
  const samples = readFileSync(join(folder, 'samples.ndjson'), 'utf8').trim().split('\n');
  expect(summary).toMatchObject({ marks: [], rehearsals: [{ writes_per_s: [expect.any(Number)], is_steady: false }] });
  expect(summary.initial_warmup_writes).toBeGreaterThan(1_500);
  expect(samples).toHaveLength(5_001);
  expect(JSON.parse(samples[0] ?? '')).toMatchObject({ version: `1.${summary.initial_warmup_writes + 1}`, quorum: 1, floorMs: 50 });
});

test('a temporary cluster with long delays rehearses within its 1500 writes, and then has its own settings again', async () => {
  const folder = join(home.path, 'ahead');
  const file = join(home.path, 'ahead.yaml');
  const steps = [{ put: { key: 'a', value: 1 } }, { load: { writes: 1 } }];
  writeFileSync(file, JSON.stringify({ name: 'ahead', cluster: { followers: 2, quorum: 2, delay: '50' }, steps }));
  await runHere(home, ['run', file, '--out', folder, '--no-report'], { env });
  const summary = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8'));
  expect(summary).toMatchObject({ marks: [], initial_warmup_writes: 1_500 });
  expect(summary).not.toHaveProperty('rehearsals');
  expect(JSON.parse(readFileSync(join(folder, 'samples.ndjson'), 'utf8'))).toMatchObject({ version: '1.1502', quorum: 2, floorMs: 50 });
});

test('after Ctrl-C in the warm-up, the progress does not go on to the first row', async () => {
  // NaN if the leader does not respond.
  const headSeq = async (): Promise<number> => Number(JSON.parse(await succeed(home, 'status', '-o', 'json')).nodes[0].head?.split('.')[1]);
  const before = await nextSeq();
  const child = home.start(['bench', '--initial-warmup', '1000000']);
  const ended = finished(child);
  await expect.poll(headSeq).toBeGreaterThan(before);
  child.kill('SIGINT');
  expect((await ended).stderr.match(/^(warm-up|quorum 1):/gm)).toEqual(['warm-up:']);
});

async function summaryOf(name: string, steps: readonly object[], options: readonly string[] = []): Promise<string> {
  const folder = join(home.path, name);
  const file = join(home.path, `${name}.yaml`);
  writeFileSync(file, JSON.stringify({ name, cluster: { followers: 2, quorum: 1, store: 'memory', delay: 10 }, steps }));
  const { stdout, stderr } = await runHere(home, ['run', file, '--out', folder, ...options], { env });
  expect(stdout, stderr).not.toBe('');
  return stdout.replaceAll(/\s+/g, ' ');
}

test('notes say that the warm-up filled too few keys, and that a fault left values of another size', async () => {
  const load = { rate: 200, duration: '200ms', read_share: 1, keys: 3_000 };
  const summary = await summaryOf('faulty', [{ partition: 'n3' }, { sweep: { value_bytes: [16, 17] }, load }]);
  expect(summary).toContain('The warm-up filled only 1500 keys');
  expect(summary).toMatch(/A row read older values .* because a fault was in force/);
});

test('a note says that a row read values of another size because the warm-up was off', async () => {
  const steps = [
    { load: { writes: 1, keys: 1 } },
    { sweep: { value_bytes: [17] }, load: { rate: 50, duration: '100ms', read_share: 1, keys: 1 } },
  ];
  expect(await summaryOf('cold', steps, ['--initial-warmup', '0'])).toMatch(/A row read older values .* because the warm-up was off/);
});
