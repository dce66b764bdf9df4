/**
 * Stops kvctl during each command that judges or measures, as Ctrl-Z or a sleep of the machine does. No result may blame anything else.
 * The length of a stop is an input of these tests: it exceeds the timeout that would expire.
 */
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, type TestContext, test } from 'vitest';
import type { RunResult } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { listNames, loadState } from '../../../../src/cluster/state/state-file.ts';
import type { GradeReport } from '../../../../src/extensions/programs/grader/report/document.ts';
import { StoredResults } from '../../../../src/extensions/programs/grader/report/stored-results.ts';
import { failedStart } from '../../../../src/extensions/programs/labs/grading-error.ts';
import { readText } from '../../../../src/io/read-text.ts';
import { awakeNow, measureStalls, watchSuspensions } from '../../../../src/io/suspension.ts';
import { KvctlError } from '../../../../src/lib/errors.ts';
import type { Ms } from '../../../../src/lib/units.ts';
import { finished, type Ran } from '../../../cli/kvctl.ts';
import { FOLLOWS } from '../../../cluster/answers.ts';
import { freePorts, until } from '../../../cluster/sandbox.ts';
import { homePerTest } from '../../../e2e/home-per-test.ts';
import { answerJson, scriptedPeer } from '../../../store/client/scripted-peer.ts';
import { needs } from '../../../support/capabilities.ts';
import { whileFrozen } from '../../../support/gate.ts';
import { requireEngine } from '../../../support/require.ts';
import {
  client,
  cutOff,
  healAll,
  home,
  pidOf,
  put,
  run,
  sendTo,
  start,
  urlOf,
  useHome,
} from '../../databases/e2e/databases/engine-cluster.ts';
import { directoryWith } from '../../programs/labs/directory.ts';
import { type Answer, member, startStore, usual } from '../../programs/labs/small-store.ts';

homePerTest(useHome);

/** Above the second from which a stop counts as a standstill. */
const SHORT_STOP_MS: Ms = 2_000;
/** A timeout that a busy machine does not reach, and a stop that exceeds it. */
const TIMEOUT = '10s';
const LONG_STOP_MS: Ms = 11_000;

/** A run of kvctl. */
class Command {
  readonly ended: Promise<Ran>;
  readonly #child: ChildProcess;
  #output = '';

  constructor(...args: string[]) {
    this.#child = home.start(args);
    this.ended = finished(this.#child);
    for (const stream of [this.#child.stdout, this.#child.stderr]) stream?.on('data', (text: string) => (this.#output += text));
  }

  async prints(pattern: RegExp): Promise<void> {
    await until(`kvctl prints ${pattern}`, () => pattern.test(this.#output));
  }

  /** Returns when it has computed for another half second. */
  async computes(): Promise<void> {
    const ticks = (): number => Number(readText(`/proc/${this.#child.pid}/stat`).split(') ')[1]?.split(' ')[11]);
    const before = ticks();
    await until('kvctl computes', () => ticks() >= before + 50);
  }

  stopFor(ms: Ms): Promise<void> {
    return whileFrozen({ pid: this.#child.pid as number }, () => delay(ms));
  }
}

const words = (line: string): string[] => line.split(' ');
const summary = (): RunResult => JSON.parse(readFileSync(join(home.path, 'run', 'summary.json'), 'utf8'));

async function startOwnStore(): Promise<void> {
  await run(...words(`up --followers 2 --quorum 1 --delay 100 --port ${await freePorts(3)}`));
}

async function untilLoadWrites(leader: string): Promise<void> {
  const sequence = async (): Promise<number> => Number((await client.status(leader)).head.split('.')[1]);
  await until('the load has begun', async () => (await sequence().catch(() => 0)) > 30);
}

async function expectCaveat({ ended }: Command): Promise<void> {
  const { exitCode, stdout, stderr } = await ended;
  expect(exitCode, stdout + stderr).toBe(5);
  expect(stdout).toMatch(/machine\s+sleeps/);
  expect(summary().sweeps[0]?.results.at(-1)).toMatchObject({ fails: 0, caveats: [{ code: 'generator_stalled' }] });
}

async function expectSuccess({ ended }: Command): Promise<void> {
  const { exitCode, stdout, stderr } = await ended;
  expect(exitCode, stdout + stderr).toBe(0);
}

/**
 * Checks a store that stops kvctl at the first write of `round-trip`, and of each repetition, up to `stops` times. `answer` is its
 * response to these writes.
 */
async function checkRoundTrip(stops: number, answer: Answer): Promise<GradeReport['checks'][number] | undefined> {
  const data = new Map<string, unknown>();
  let stopsLeft = stops;
  const leader = await startStore(
    async (request) => {
      if (!/round/.test(`${member(request.body, 'key')}`) || stopsLeft === 0) return usual(request, data);
      stopsLeft -= 1;
      await command.stopFor(SHORT_STOP_MS);
      return answer;
    },
    { data },
  );
  const follower = await startStore((request) => (request.call === 'GET /read' ? usual(request, data) : [403]), { data });
  const command = new Command(...words(`check --leader ${leader.url} --follower ${follower.url} --only round-trip -o json`));
  const { checks }: GradeReport = JSON.parse((await command.ended).stdout);
  expect(stopsLeft).toBe(0);
  return checks[0];
}

const CASES: Readonly<Record<string, (context: TestContext) => Promise<void>>> = {
  'bench marks its row': async () => {
    await startOwnStore();
    const command = new Command(...words('bench -n default --quorums 1 --duration 5s --initial-warmup 0 --out run'));
    await untilLoadWrites(urlOf('leader'));
    await command.stopFor(SHORT_STOP_MS);
    await expectCaveat(command);
  },

  'a scenario marks its row': async () => {
    const port = await freePorts(2);
    const scenario = {
      name: 'load',
      cluster: { followers: 1, quorum: 1, delay: 100 },
      steps: [{ load: { duration: '5s' } }],
    };
    writeFileSync(join(home.path, 'load.yaml'), JSON.stringify({ ...scenario, expect: { all: ['mean<60s'] } }));
    const command = new Command(...words(`run load.yaml --port ${port} --initial-warmup 0 --out run`));
    await untilLoadWrites(`http://127.0.0.1:${port}`);
    await command.stopFor(SHORT_STOP_MS);
    await expectCaveat(command);
  },

  'bench --database marks its row, and misses no replica': async (context) => {
    requireEngine(context, 'postgres');
    await start('postgres', '--quorum', '1', '--delay', '100');
    const url: string = JSON.parse(await run('env', '-o', 'json')).variables.DATABASE_URL;
    const command = new Command(...words(`bench --database ${url} --duration 3s --initial-warmup 0 --out run`));
    await command.prints(/^quorum.*about/m);
    const isWriting = `select count(*)::int from pg_stat_activity where query like '%pg_logical_emit_message(true, ''kvctl_bench%' and pid <> pg_backend_pid()`;
    await until('the load has begun', async () => (await sendTo('postgres', 'n1', isWriting)) !== 0);
    await command.stopFor(LONG_STOP_MS);
    await expectCaveat(command);
    expect(summary().sweeps[0]?.parity.map(({ status }) => status)).toEqual(['match', 'match']);
  },

  'bench of a program marks its row': async () => {
    const data = new Map<string, unknown>();
    let writes = 0;
    const leader = await startStore(
      async (request) => {
        if (request.call === 'POST /write' && ++writes === 100) await command.stopFor(LONG_STOP_MS);
        return usual(request, data);
      },
      { data },
    );
    const follower = await startStore((request) => (request.call === 'GET /read' ? usual(request, data) : [403]), { data });
    const command = new Command(...words(`bench --leader ${leader.url} --follower ${follower.url} --quorums 1 --writes 200 --out run`));
    await expectCaveat(command);
  },

  'bench --durability goes on waiting for its nodes': async () => {
    const size = `--followers 2 --quorums 2 --trials 1 --delay 20 --port ${await freePorts(3)}`;
    const command = new Command(...words(`bench --durability ${size} --wait-timeout ${TIMEOUT} --out run`));
    await command.prints(/^starting 3 nodes/m);
    const pids = (): number[] => listNames(home.path).flatMap((name) => loadState(name, home.path).nodes.flatMap(({ pid }) => pid ?? []));
    await until('all nodes were started', () => pids().length === 3);
    await whileFrozen({ pid: pids()[0] as number }, () => command.stopFor(LONG_STOP_MS));
    await expectSuccess(command);
  },

  'restart goes on waiting for its node': async () => {
    await startOwnStore();
    const before = pidOf('n3');
    const leader = { pid: pidOf('n1') };
    const command = new Command(...words(`restart n3 --wait-timeout ${TIMEOUT}`));
    await until('n3 was started', () => ![before, null].includes(pidOf('n3')));
    await whileFrozen(leader, () => command.stopFor(LONG_STOP_MS));
    await expectSuccess(command);
  },

  'parity goes on waiting for a follower': async () => {
    await startOwnStore();
    await cutOff('n2');
    await put('a', '1');
    const command = new Command(...words(`parity --wait ${TIMEOUT}`));
    await command.prints(/waiting|comparing/);
    await command.stopFor(LONG_STOP_MS);
    await healAll();
    await expectSuccess(command);
  },

  'put --from goes on repeating a write': async () => {
    let attempts = 0;
    const leader = await scriptedPeer(async ({ method }, response) => {
      if (method !== 'PUT')
        return answerJson(response, 200, { ...FOLLOWS, role: 'leader', phase: 'open', members: [{ id: 'n1', url: '' }] });
      attempts += 1;
      // Repetitions may begin within 15 s of the first failure.
      if (attempts === 2) await command.stopFor(16_000);
      if (attempts <= 2) return answerJson(response, 503, new KvctlError('quorum_not_met', 'not now').toBody());
      answerJson(response, 200, { key: 'a', version: '1.1', follower_acks: 0, required: 0, quorum_met: true, node: 'n1' });
    });
    onTestFinished(() => leader.close());
    writeFileSync(join(home.path, 'keys.json'), '{"a": 1}');
    const command = new Command(...words(`put --from keys.json --leader ${leader.url}`));
    await expectSuccess(command);
  },

  'chaos names the standstill as the reason for the faults that it left out': async () => {
    const command = new Command(...words(`chaos --followers 2 --for 10s --faults kill,pause --port ${await freePorts(3)} --out run`));
    await command.prints(/^chaos for/m);
    await until('the clients have begun', () => readText(join(home.path, 'run', 'history.ndjson')) !== '');
    await command.stopFor(LONG_STOP_MS);
    const { exitCode, stdout, stderr } = await command.ended;
    expect([0, 5], stdout + stderr).toContain(exitCode);
    const leftOut = summary().chaos?.faults.filter(({ began_ms: beganMs }) => beganMs === null) ?? [];
    expect(new Set(leftOut.map(({ effect }) => /kvctl was suspended/.test(effect)))).toEqual(new Set([true]));
    expect(stdout).not.toContain('--for');
  },

  'check-history goes on judging': async (context) => {
    needs(context, '/proc');
    const events = Array.from({ length: 120_000 }, (_, index) => {
      const [type, f, value] = [index % 2 === 0 ? 'invoke' : 'ok', index % 4 < 2 ? 'write' : 'read', Math.floor(index / 4)];
      return JSON.stringify({ process: 0, type, f, key: 'k', value: index % 4 === 2 ? null : value });
    });
    writeFileSync(join(home.path, 'history.ndjson'), events.join('\n'));
    const command = new Command(...words('check-history history.ndjson --only linearizability --timeout 20s'));
    await command.prints(/checking/);
    await command.computes();
    await command.stopFor(21_000);
    await expectSuccess(command);
  },

  'check repeats what has failed': async () => {
    expect(await checkRoundTrip(1, [500, 'timeout'])).toMatchObject({ verdict: 'pass' });
  },

  'check calls a timeout unknown if it cannot repeat it': async () => {
    expect(await checkRoundTrip(2, [500, 'timeout'])).toMatchObject({ verdict: 'unknown', is_prevented: true });
  },

  'check still fails a wrong answer': async () => {
    // The store reports a success, but has not stored the value.
    expect(await checkRoundTrip(2, [200])).toMatchObject({ verdict: 'fail' });
  },
};

test.for(Object.entries(CASES))('after a standstill, %s', ([, runCase], context) => runCase(context));

test('a submission that could not be graded during a standstill is graded again', () => {
  watchSuspensions();
  const root = directoryWith({ 'app.py': '' });
  const results = (): StoredResults => new StoredResults(root, { checks: [], timeout: 1_000 }, home.path);
  const disturbed = results();
  // Like a stopped process, this thread neither works nor waits for a processor.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SHORT_STOP_MS);
  disturbed.add({ trouble: failedStart('program', 'it ended') });
  expect(results().same).toBeNull();
});

test('work of its own is a stall, but no standstill', () => {
  const endStallMeasurement = measureStalls();
  const fromMs = awakeNow();
  for (const endMs = performance.now() + SHORT_STOP_MS; performance.now() < endMs; );
  expect(awakeNow() - fromMs).toBeGreaterThanOrEqual(SHORT_STOP_MS);
  expect(endStallMeasurement()).toBeGreaterThan(SHORT_STOP_MS / 2);
});
