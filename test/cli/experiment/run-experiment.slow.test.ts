/** Runs within the test process, on nodes that are processes: what a run finds that does not depend on the speed of the machine. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { planChaos } from '../../../src/bench/plan/command-plans.ts';
import { runExperiment } from '../../../src/bench/run-experiment.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';
import type { HistoryEvent } from '../../../src/history/event.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { HELD } from '../../support/gate.ts';
import { Home } from '../kvctl.ts';
import { benchWith, watch, watchedContext } from './watched.ts';

/** Leaves out measured times, and what depends on them. */
const varies = (name: string) => /^(?!for_ms|model_ms).*_ms$|^(reads|acknowledged|version|held_by|recovered)$/.test(name);
const steady = (found: object) => `${JSON.stringify(found, (name, value) => (varies(name) ? undefined : value), 2)}\n`;

test('chaos tells which faults took effect, and judges what its clients saw', { timeout: 120_000 }, async () => {
  using home = new Home();
  const cluster = { name: 'chaos', followers: 2, quorum: 1, delay: '0-20', seed: 1, port: await freePorts(3) };
  const clients = { clients: 5, keys: 5, rate: 50, judgeTimeoutMs: 60_000 };
  const plan = orUsage(planChaos({ cluster, forMs: 3_000, faults: ['pause', 'quorum'], promotesAlone: false, ...clients }));
  const { exitCode, result, linesOf, textOf, progress } = await watch(home, async () => ({ plan, description: [] }));
  const { operations, judgement, faults, ...chaos } = result.chaos!;
  const history = linesOf<HistoryEvent>('history.ndjson');
  const said = (events: readonly HistoryEvent[]) =>
    events.map(({ f, key = '', value = '' }) => `${f} ${key} ${value}`.replace(/ +/g, ' ').trim());
  const found = {
    exitCode,
    progress: progress.split(/ \| |\n/).sort(),
    ...chaos,
    faults,
    marks: result.marks.toSorted((a, b) => a.text.localeCompare(b.text)),
    judged: judgement?.verdict,
    replicas: result.parity.map(({ moment, rows }) => `${moment}: ${rows.map(({ status }) => status)}`),
    operations: operations.map(({ operation }) => operation),
    first: said(history.filter(({ type }) => type === 'invoke').slice(0, 4)),
    nemesis: said(history.filter(({ process }) => process === 'nemesis')).sort(),
    last: history.filter(({ process, type }) => `${process}`.startsWith('final') && type === 'ok').map(({ node }) => node),
  };
  await expect(steady(found)).toMatchFileSnapshot('golden/run-experiment/chaos.json');
  expect(textOf('logs/n3.log')).toContain('"msg":"listening"');
});

// With the seed 84, n2 is promoted.
test.for([
  { quorum: 0, delay: HELD, safely: 'is refused' },
  { quorum: 1, delay: `n2=${HELD},n3=0`, safely: 'keeps it' },
])(
  'at quorum $quorum, a follower that takes over alone loses a write that it lacks, and a safe promotion $safely',
  { timeout: 120_000 },
  async ({ quorum, delay }) => {
    using home = new Home();
    const words = `--durability --followers 2 --quorums ${quorum} --trials 1 --delay ${delay} --seed 84 --port ${await freePorts(3)}`;
    const { exitCode, result, linesOf, progress } = await watch(home, benchWith(words.split(' ')));
    const found = { exitCode, ...result.durability, steps: result.steps.map(({ detail }) => detail), trials: linesOf('trials.ndjson') };
    const golden = `golden/run-experiment/durability-${quorum}`;
    await expect(`${progress.replaceAll(' | ', '\n  ')}\n`).toMatchFileSnapshot(`${golden}-progress.snap.txt`);
    await expect(steady(found)).toMatchFileSnapshot(`${golden}.json`);
  },
);

test('after Ctrl-C between the last step and the end of the report, the exit code, the files and the page agree', async () => {
  using home = new Home();
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const interrupt = new AbortController();
  const { context } = watchedContext(interrupt.signal);
  const words = `--followers 1 --writes 2 --delay 0 --initial-warmup 0 --port ${await freePorts(2)}`;
  const experiment = { ...(await benchWith(words.split(' '))(context)), out: join(home.path, 'run') };
  const observer = {
    onStart() {},
    onEvent() {},
    onEnd: async () => interrupt.abort(),
    whileReporting: <Report>(write: () => Report) => write(),
  };
  const { exitCode, folder } = await runExperiment(experiment, { ...context, observer, command: 'kvctl bench', isWide: false });
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  expect(exitCode).toBe(105);
  expect(JSON.parse(read('outcome.json'))).toMatchObject({ exit_code: 105, ending: 'complete' });
  expect(JSON.parse(read('summary.json')).verdict).toBe('interrupted');
  expect(read('report.html')).toContain('interrupted: the run had already ended');
});
