import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { rampAt } from '../../../src/bench/plan/pacer.ts';
import { READ_TIMEOUT_MS, toNode } from '../../../src/bench/workload/connect.ts';
import { type LoadSpec, runLoad } from '../../../src/bench/workload/load-generator.ts';
import { MAX_READ_CONNECTIONS } from '../../../src/bench/workload/read-node.ts';
import { MAX_OPEN_LOOP_REQUESTS } from '../../../src/store/client/load-client.ts';
import { answerJson, type Script, type ScriptedPeer, scriptedPeer } from '../../store/client/scripted-peer.ts';

async function peer(script: Script): Promise<ScriptedPeer> {
  const started = await scriptedPeer((request, response) => {
    if (request.target === '/health') answerJson(response, 200, { status: 'ok' });
    else script(request, response);
  });
  onTestFinished(() => started.close());
  return started;
}

const WRITTEN = { key: 'k', value: 'v', version: '1.7', follower_acks: 3, required: 3, quorum_met: true, node: 'n1' };
const answers: Script = (_request, response) => answerJson(response, 200, WRITTEN);
const answersAfter =
  (ms: number): Script =>
  (_request, response) =>
    void setTimeout(() => answerJson(response, 200, WRITTEN), ms);

const CLOSED: LoadSpec = {
  quorum: 3,
  requestQuorum: null,
  phase: 'load',
  writes: 20,
  durationMs: null,
  rate: null,
  connections: 4,
  keys: 10,
  valueBytes: 16,
  readShare: 0,
  seed: 1,
  inFlight: null,
  hasEqualWritesPerConnection: false,
};
const never = new AbortController().signal;
const dataCalls = (node: ScriptedPeer) => node.seen.filter((request) => request.target !== '/health');

test('a closed loop makes exactly the writes that were asked for, no more than its connections at a time', async () => {
  let inFlight = 0;
  let most = 0;
  const node = await peer((_request, response) => {
    inFlight += 1;
    most = Math.max(most, inFlight);
    setTimeout(() => {
      inFlight -= 1;
      answerJson(response, 200, WRITTEN);
    }, 5);
  });
  const outcome = await runLoad(CLOSED, toNode(node.url), { signal: never });
  expect(outcome.samples).toHaveLength(20);
  expect(outcome.isInterrupted).toBe(false);
  expect(most).toBe(4);
  expect(new Set(outcome.samples.map((sample) => sample.index)).size).toBe(20);
  expect(outcome.samples.every((sample) => sample.ok && sample.quorum === 3 && sample.phase === 'load')).toBe(true);
  expect(outcome.elapsedMs).toBe(Math.max(...outcome.samples.map((sample) => sample.endMs)));
});

test.each<[Partial<LoadSpec>, number]>([
  [{}, 1],
  [{ readShare: 1 }, 1],
  [{ rate: 5_000 }, 1],
  [{ inFlight: { start: 1, stages: [] } }, 1],
  [{ writes: 30 }, 0],
])('a load of eight hours with %j ends at its limit of requests', async (more, warnings) => {
  const node = await peer((_request, response) => answerJson(response, 200, WRITTEN));
  const limit = { requests: 30, onReached: vi.fn() };
  const { samples } = await runLoad({ ...CLOSED, writes: null, durationMs: 8 * 3_600_000, limit, ...more }, toNode(node.url), {
    signal: never,
  });
  expect([samples.length, limit.onReached.mock.calls.length]).toEqual([30, warnings]);
});

test('the same seed makes the same requests, another one others', async () => {
  const bodies = async (seed: number) => {
    const node = await peer(answers);
    await runLoad({ ...CLOSED, connections: 1, seed }, toNode(node.url), { signal: never });
    return dataCalls(node).map((request) => `${request.method} ${request.target} ${request.body}`);
  };
  const first = await bodies(1);
  expect(first[0]).toMatch(/^PUT \/kv\/key\d \{"value":".{16}"\}$/);
  expect(await bodies(1)).toEqual(first);
  expect(await bodies(2)).not.toEqual(first);
});

test.each([{ writes: null }, { readShare: 1 }])('a duration ends the load when no number of writes does: %j', async (more) => {
  const node = await peer(answersAfter(2));
  const calledMs = performance.now();
  const { samples } = await runLoad({ ...CLOSED, ...more, durationMs: 100 }, toNode(node.url), { signal: never });
  // A busy machine may make few requests, but the load must not end early. It may also delay the last request of each connection.
  expect(performance.now() - calledMs).toBeGreaterThanOrEqual(100);
  expect(new Set(samples.map(({ op }) => op))).toEqual(new Set(['readShare' in more ? 'get' : 'put']));
  expect(samples.filter((sample) => sample.startMs >= 100).length).toBeLessThanOrEqual(CLOSED.connections);
});

test('a duration also ends a load whose ramp uses no connection', async () => {
  const node = await peer(answers);
  const spec = { ...CLOSED, writes: null, durationMs: 50, inFlight: { start: 0, stages: [{ target: 0, durationMs: 50 }] } };
  const calledMs = performance.now();
  expect(await runLoad(spec, toNode(node.url), { signal: never })).toMatchObject({ samples: [], isInterrupted: false });
  expect(performance.now() - calledMs).toBeGreaterThanOrEqual(50);
});

describe('per-vu-iterations', () => {
  /**
   * Returns how many writes each connection made. The first request is answered only after this number of writes has arrived from all
   * connections.
   */
  async function sharesOf(spec: Partial<LoadSpec>, firstWaitsFor = 0): Promise<number[]> {
    const made = new Map<number, number>();
    let writes = 0;
    const held: (() => void)[] = [];
    const node = await peer((request, response) => {
      const port = response.socket?.remotePort ?? 0;
      if (request.method === 'PUT') {
        made.set(port, (made.get(port) ?? 0) + 1);
        writes += 1;
      }
      if (writes === 1 && request.method === 'PUT') held.push(() => answerJson(response, 200, WRITTEN));
      else answerJson(response, 200, WRITTEN);
      if (writes >= firstWaitsFor) for (const answer of held.splice(0)) answer();
    });
    await runLoad({ ...CLOSED, hasEqualWritesPerConnection: true, ...spec }, toNode(node.url), { signal: never });
    return [...made.values()].sort((a, b) => b - a);
  }

  test('every client makes its own share, and the quick ones do not help the slow one', async () => {
    // The 16 writes are the first one of the slow connection and all of the three others.
    expect(await sharesOf({ writes: 20, connections: 4 }, 16)).toEqual([5, 5, 5, 5]);
    // Without fixed shares the slow connection makes only its first write.
    expect((await sharesOf({ writes: 20, connections: 4, hasEqualWritesPerConnection: false }, 20)).at(-1)).toBe(1);
  });

  test('what does not divide goes to the first of them, and reads do not count', async () => {
    expect(await sharesOf({ writes: 10, connections: 4 })).toEqual([3, 3, 2, 2]);
    expect(await sharesOf({ writes: 12, connections: 4, readShare: 0.5 })).toEqual([3, 3, 3, 3]);
  });
});

describe('ramping-vus', () => {
  /** Returns for each request how many were on their way when it was sent. */
  async function togetherAt(ramp: NonNullable<LoadSpec['inFlight']>, spec: Partial<LoadSpec>, answerMs: number) {
    const node = await peer(answersAfter(answerMs));
    const { samples } = await runLoad({ ...CLOSED, writes: null, inFlight: ramp, ...spec }, toNode(node.url), { signal: never });
    return samples.map(({ startMs }) => {
      const others = samples.filter((other) => other.startMs <= startMs && other.endMs > startMs);
      return { startMs, count: others.length };
    });
  }

  test('never has more on their way than the ramp says, and has them once it says so', async () => {
    const stages = [200, 1_800].map((durationMs) => ({ durationMs, target: 4 }));
    const together = await togetherAt({ start: 0, stages }, { durationMs: 2_000, connections: 4 }, 20);
    for (const { startMs, count } of together) expect(count).toBeLessThanOrEqual(rampAt({ start: 0, stages }, startMs));
    expect(Math.max(...together.map(({ count }) => count))).toBeGreaterThan(1);
  });

  test('with a number of writes ends when they are made, though some connections never came into use', async () => {
    const stages = [
      { durationMs: 20_000, target: 1 },
      { durationMs: 1_000, target: 3 },
    ];
    const together = await togetherAt({ start: 1, stages }, { writes: 10, durationMs: 21_000, connections: 3 }, 1);
    expect(together.map(({ count }) => count)).toEqual(Array(10).fill(1));
  });
});

test('an open loop sends on time even while the server answers nothing, and counts latency from the intended start', async () => {
  const held: (() => void)[] = [];
  const node = await peer((_request, response) => {
    held.push(() => answerJson(response, 200, WRITTEN));
    // No request is answered before all have arrived, so a closed loop with fewer than 20 connections would wait forever.
    if (held.length === 20) for (const release of held) release();
  });
  const { samples, dropped, offeredMs } = await runLoad({ ...CLOSED, rate: 200, connections: 1 }, toNode(node.url), { signal: never });
  expect(samples).toHaveLength(20);
  expect([dropped, offeredMs]).toEqual([0, 100]);
  const byIndex = [...samples].sort((a, b) => a.index - b.index);
  byIndex.forEach((sample, index) => {
    expect(sample.intendedMs).toBe(index * 5);
    expect(sample.startMs).toBeGreaterThanOrEqual(sample.intendedMs);
  });
  // The first request was answered only after the last one had arrived.
  expect(byIndex[0]!.endMs - byIndex[0]!.intendedMs).toBeGreaterThanOrEqual(19 * 5);
});

test('an open loop drops what is due while too many wait for their answers, says so at once, and ends with their answers', async () => {
  const held: (() => void)[] = [];
  let isBehind = false;
  // No request is answered before one is dropped. A runner that delayed requests instead of dropping them would wait forever.
  const holds: Script = (_request, response) => {
    const answer = () => answerJson(response, 200, WRITTEN);
    if (isBehind) answer();
    else held.push(answer);
  };
  // All connections are opened at once, and on macOS the backlog of a server holds only 128.
  const nodes = await Promise.all(Array.from({ length: MAX_OPEN_LOOP_REQUESTS / 100 }, () => peer(holds)));
  let opened = 0;
  const toNextNode = () => toNode(nodes[opened++ % nodes.length]!.url)();
  const onSample = (_done: number, dropped: number) => {
    if (dropped === 0) return;
    isBehind = true;
    for (const answer of held.splice(0)) answer();
  };
  const writes = MAX_OPEN_LOOP_REQUESTS + 50;
  const { samples, dropped } = await runLoad({ ...CLOSED, writes, rate: 1_000_000 }, toNextNode, { signal: never, onSample });
  expect(samples.filter(({ ok }) => !ok).map(({ error }) => error)).toEqual([]);
  expect(dropped).toBeGreaterThan(0);
  expect(samples.length + dropped).toBe(writes);
});

test('the nodes of the reads take turns, and one that does not respond delays only its own reads', async () => {
  const held: (() => void)[] = [];
  const leader = await peer(answers);
  const running = await peer(answers);
  let isPaused = true;
  const paused = await peer((request, response) =>
    isPaused ? void held.push(() => answers(request, response)) : answers(request, response),
  );
  const readNodes = [toNode(paused.url), toNode(running.url)];
  const spec = { ...CLOSED, writes: 100, rate: 1_000, connections: 1, readShare: 0.6, readNodes };
  const load = runLoad(spec, toNode(leader.url), { signal: never });
  await expect.poll(() => [dataCalls(leader).length, held.length]).toEqual([100, MAX_READ_CONNECTIONS]);
  await expect.poll(() => dataCalls(running).length).toBeGreaterThan(MAX_READ_CONNECTIONS);
  isPaused = false;
  for (const answer of held) answer();
  const reads = (await load).samples.filter(({ op }) => op === 'get');
  // If the machine stalls, a read may time out while it waits for a connection. No node receives such a read.
  expect(reads.filter(({ ok, startMs, endMs }) => !ok && endMs - startMs < READ_TIMEOUT_MS)).toEqual([]);
  expect([paused, running].flatMap(dataCalls)).toHaveLength(reads.filter(({ ok }) => ok).length);
  expect(dataCalls(paused).length).toBeLessThanOrEqual(Math.ceil(reads.length / 2));
  expect(dataCalls(running).length).toBeLessThanOrEqual(Math.floor(reads.length / 2));
});

test('waiting for due times does not count as being busy', async () => {
  const node = await peer(answers);
  const idle = await runLoad({ ...CLOSED, writes: 8, rate: 10 }, toNode(node.url), { signal: never });
  const saturated = await runLoad({ ...CLOSED, writes: 3_000, connections: 64 }, toNode(node.url), { signal: never });
  // How busy each is depends on what else this machine does.
  expect(idle.busy).toBeLessThan(saturated.busy);
});

test('failures are samples with their code, and a dead server ends no load early', async () => {
  let asked = 0;
  const node = await peer((_request, response) => {
    asked += 1;
    if (asked % 2 === 0) answerJson(response, 503, { error: 'quorum_not_met', message: 'm', definite: false, detail: {} });
    else response.destroy();
  });
  const { samples } = await runLoad({ ...CLOSED, writes: 10, connections: 1 }, toNode(node.url), { signal: never });
  expect(samples.map((sample) => sample.error)).toEqual(
    Array.from({ length: 10 }, (_, i) => (i % 2 === 0 ? 'unreachable' : 'quorum_not_met')),
  );
});

test.each([
  ['closed', null],
  ['open', 500],
])('an interrupted %s loop ends at once and keeps what was answered, and nothing of what was cut off', async (_name, rate) => {
  const controller = new AbortController();
  let asked = 0;
  const node = await peer((request, response) => {
    asked += 1;
    if (asked <= 6) answers(request, response);
    else controller.abort();
  });
  const outcome = await runLoad({ ...CLOSED, writes: 100_000, rate }, toNode(node.url), { signal: controller.signal });
  expect(outcome.isInterrupted).toBe(true);
  expect(outcome.samples.every((sample) => sample.ok)).toBe(true);
  expect(outcome.samples.length).toBeLessThanOrEqual(6);
});
