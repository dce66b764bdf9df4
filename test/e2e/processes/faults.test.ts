/**
 * Nodes that die, are stopped or end while clients write: no acknowledged write is lost, no refused one appears, and no version is used twice. `kvctl chaos`
 * (chaos.slow.test.ts) and the simulator check what reads return meanwhile.
 */
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import type { KvctlError } from '../../../src/lib/errors.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { until } from '../../cluster/sandbox.ts';
import { whileFrozen } from '../../support/gate.ts';
import { RealCluster, type RealNode, TOKEN } from '../../support/real-node.ts';
import { areEqual } from '../shown.ts';

const VALUE_BYTES = 32_768;

const client = new KvClient({ token: TOKEN });
let cluster: RealCluster;
let leader: RealNode;

beforeAll(async () => {
  cluster = await RealCluster.start({ followers: 2, quorum: 2, store: 'sqlite' });
  leader = cluster.leader;
});
beforeEach(() => cluster.isReady());
afterAll(() => cluster[Symbol.asyncDispose]());

/** Eight clients that write until the end of the test. Each value and each key is written once. */
class Load {
  /** The versions of the acknowledged writes, by key. */
  readonly acknowledged = new Map<string, string>();
  readonly refused = new Set<string>();
  readonly errors = new Set<string>();
  static #loads = 0;
  readonly #name = `load${++Load.#loads}`;
  readonly #work: Promise<unknown>;
  #isStopping = false;
  #count = 0;

  constructor() {
    this.#work = Promise.all(Array.from({ length: 8 }, () => this.#write()));
    onTestFinished(() => this.stop());
  }

  async more(count: number): Promise<void> {
    const goal = this.acknowledged.size + count;
    await until(`${count} more writes are acknowledged`, () => this.acknowledged.size >= goal, 60_000);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#work;
  }

  /** Stops, waits until all nodes are equal, and checks them against what the clients were told. */
  async expectSound(): Promise<void> {
    await this.stop();
    await areEqual(cluster.nodes);
    await this.expectHeldBy(leader);
    expect(new Set(this.acknowledged.values()).size).toBe(this.acknowledged.size);
  }

  async expectHeldBy({ url }: RealNode): Promise<void> {
    const { rows } = await client.dump(url);
    const versionOf = (key: string) => (rows.has(key) ? `${rows.get(key)?.version.epoch}.${rows.get(key)?.version.seq}` : null);
    expect([...this.acknowledged].filter(([key, version]) => versionOf(key) !== version)).toEqual([]);
    expect([...this.refused].filter((key) => rows.has(key))).toEqual([]);
  }

  async #write(): Promise<void> {
    while (!this.#isStopping) {
      const key = `${this.#name}-${this.#count++}`;
      await client.put(leader.url, key, JSON.stringify(key.padEnd(VALUE_BYTES, 'x')), { timeoutMs: 10_000 }).then(
        ({ version }) => {
          this.acknowledged.set(key, version);
        },
        async (error: KvctlError) => {
          this.errors.add(error.code);
          if (error.definite) this.refused.add(key);
          // A dead node is not asked continuously.
          await new Promise((resolve) => setTimeout(resolve, 100));
        },
      );
    }
  }
}

test('kill -9 of every node at once: each follower has on its disk what it acknowledged (failure 7)', async () => {
  const load = new Load();
  await load.more(100);
  await Promise.all([...cluster.followers, leader].map((node) => node.kill()));
  await load.stop();
  for (const node of cluster.followers) {
    node.start();
    await node.reaches('answers', () => true);
    // The leader is dead, so what the follower shows comes from its own disk.
    await load.expectHeldBy(node);
  }
  leader.start();
  await cluster.isReady();
  await load.expectSound();
});

test('SIGTERM to the leader: it answers what it accepted, refuses the rest for certain, and ends with 0 (failure 43)', async () => {
  await client.setQuorum(leader.url, 1);
  const load = new Load();
  await load.more(100);
  const { slow, ended } = await whileFrozen(cluster.follower(1), async () => {
    // This write also needs the frozen follower. Until it gets a response, the leader still runs and refuses the others.
    const slow = client.put(leader.url, 'slow', '1', { quorum: 2, timeoutMs: 60_000 });
    await until('it is stored', async () => (await client.get(leader.url, 'slow', { read: 'local' }).catch(() => null)) !== null);
    const ended = leader.kill('SIGTERM');
    await until('a write is refused', () => load.errors.has('draining'));
    return { slow, ended };
  });
  expect(await slow).toMatchObject({ required: 2, follower_acks: 2 });
  expect(await ended).toEqual({ exitCode: 0, signal: null });
  expect(['draining', 'unreachable']).toEqual(expect.arrayContaining([...load.errors]));
  leader.start();
  await cluster.isReady();
  await load.more(50);
  await load.expectSound();
});

test('a follower that is stopped by a signal does not block the others, and catches up while clients write (failure 10)', async () => {
  const follower = cluster.follower();
  await client.setQuorum(leader.url, 1);
  const load = new Load();
  await load.more(100);
  const memoryBefore = (await client.status(leader.url)).loop.rss_bytes;
  const { replicas, loop } = await whileFrozen(follower, async () => {
    // This is more than a link may queue for a follower (16 MiB).
    await load.more(800);
    return client.status(leader.url);
  });
  expect((replicas.find(({ node }) => node === follower.id)?.queued ?? 0) * VALUE_BYTES).toBeLessThan(17 * 1024 * 1024);
  expect(loop.rss_bytes - memoryBefore).toBeLessThan(384 * 1024 * 1024);
  await cluster.isReady();
  await load.expectSound();
  expect(load.errors).toEqual(new Set());
});
