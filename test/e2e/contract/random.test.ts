/**
 * Random faults under load lose no acknowledged write, unless a command has refused and was forced. Each seed begins with all nodes in
 * sync, so the seeds of a store share a cluster. `KVCTL_ROUNDS=100` runs more seeds, and `KVCTL_SEED` begins with another one.
 */
import { describe, expect, test } from 'vitest';
import { Prng } from '../../../src/lib/prng.ts';
import { type Cluster, PATIENT, sharedCluster } from './cluster.ts';
import { has, STORES } from './exceptions.ts';

const FIRST_SEED = Number(process.env['KVCTL_SEED'] ?? 1);
const SEEDS = Array.from({ length: Number(process.env['KVCTL_ROUNDS'] ?? 3) }, (_, index) => FIRST_SEED + index);
const FOLLOWERS = 3;
const FAULTS = ['switch over', 'kill leader', 'cut off leader', 'restart nodes', 'older leader', 'older follower'] as const;

class Round {
  readonly #cluster: Cluster;
  readonly #prng: Prng;
  /** True after a refusal was overruled. */
  #wasForced = false;

  constructor(cluster: Cluster, seed: number) {
    this.#cluster = cluster;
    this.#prng = new Prng(seed);
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    const { app, store } = cluster;
    const fault = this.#pick(FAULTS);
    // At quorum 0, an older copy of the leader replaces the only copy of its last writes.
    const drawn = this.#pick(fault === 'older leader' ? [1, 2] : [0, 1, 1, 2]);
    const quorum = has(store, 'has no quorum above 1') ? Math.min(drawn, 1) : drawn;
    await cluster.reset(quorum);
    const { leader } = cluster;
    const followers = this.#shuffled(cluster.followers);
    const [victim = ''] = followers;
    for (const id of followers) await cluster.must('network', '--node', id, '--delay', `${this.#pick([0, 0, 20, 100])}`);

    let load = app.startLoad();
    try {
      await load.advance(5);
      const restore = fault.startsWith('older') ? await cluster.snapshot(fault === 'older leader' ? leader : victim) : null;
      const cutOff = followers.slice(Math.max(quorum, 1 + this.#prng.int(FOLLOWERS)));
      for (const id of cutOff) await cluster.must('partition', id);
      if (this.#prng.next() < 0.3 && !has(store, 'cannot be emptied')) {
        await load.stop();
        await app.clear();
        cluster.steps.push('the application deletes all data');
        load = app.startLoad();
      }
      await load.advance(5 + this.#prng.int(20));
      await this.#inject(fault, followers, restore);
      await cluster.mend();
      await load.advance(5);
    } finally {
      await load.stop();
    }
    if (this.#wasForced) await app.acceptLosses();
    await cluster.expectAllWrites();
    console.info(`${store}: ${fault} at quorum ${quorum}${this.#wasForced ? ', forced' : ''}; ${app.total} writes so far`);
  }

  async #inject(fault: (typeof FAULTS)[number], followers: readonly string[], restore: (() => Promise<void>) | null): Promise<void> {
    const cluster = this.#cluster;
    const { leader } = cluster;
    const [victim = ''] = followers;
    const alsoVictim = this.#prng.next() < 0.4 ? [victim] : [];
    switch (fault) {
      case 'switch over':
        await cluster.run('heal');
        await cluster.must('promote', this.#pick(followers));
        return;
      case 'cut off leader':
        await cluster.run('heal');
        await cluster.must('partition', leader);
        return this.#promoteOrReturn(followers, []);
      case 'kill leader':
        await cluster.kill(leader, ...alsoVictim);
        await cluster.run('heal');
        if (alsoVictim.length > 0) await cluster.startUnready(victim);
        return this.#promoteOrReturn(followers, [leader]);
      case 'restart nodes': {
        const ids = this.#shuffled([leader, ...followers]).slice(this.#prng.int(FOLLOWERS + 1));
        await cluster.kill(...ids);
        await cluster.run('heal');
        return this.#start(ids);
      }
      case 'older leader':
        await cluster.kill(leader);
        await restore?.();
        await cluster.run('heal');
        return this.#start([leader]);
      case 'older follower': {
        const losesLeader = alsoVictim.length > 0 && !has(cluster.store, 'trusts a follower that restarts');
        await cluster.kill(...(losesLeader ? [leader, victim] : [victim]));
        await restore?.();
        await cluster.run('heal');
        if (!losesLeader) return this.#start([victim]);
        await cluster.startUnready(victim);
        return this.#promoteOrReturn(followers, [leader]);
      }
    }
  }

  /** After a refusal, the operator either brings the leader back or insists. */
  async #promoteOrReturn(candidates: readonly string[], stopped: readonly string[]): Promise<void> {
    const successor = this.#pick(candidates);
    const insists = this.#prng.next() < 0.3;
    if (await this.#promote(successor, insists)) return;
    if (stopped.length > 0) await this.#start(stopped);
  }

  /** Returns false if the promotion was refused. */
  async #promote(successor: string, insists: boolean): Promise<boolean> {
    const { exitCode, marked } = await this.#cluster.run('promote', successor);
    if (exitCode === 0) return true;
    expect(marked, this.#cluster.steps.join('\n')).toContain('--force');
    if (!insists) return false;
    await this.#cluster.must('promote', successor, '--force');
    this.#wasForced = true;
    return true;
  }

  /** A leader that has lost writes does not open, and another node has to take over. */
  async #start(ids: readonly string[]): Promise<void> {
    const { exitCode, marked } = await this.#cluster.run('restart', ids.join(), ...PATIENT);
    if (exitCode === 0) return;
    expect(marked, this.#cluster.steps.join('\n')).toContain('lost stored writes');
    await this.#promote(this.#pick(this.#cluster.followers), true);
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#prng.int(items.length)] as T;
  }

  #shuffled<T>(items: readonly T[]): T[] {
    const ranked = items.map((item) => ({ item, rank: this.#prng.next() }));
    return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item);
  }
}

describe.each(STORES)('%s', (store) => {
  const clusterFor = sharedCluster(store, FOLLOWERS);

  test.for(SEEDS)('seed %i loses no acknowledged write', async (seed, context) => {
    await new Round(await clusterFor(context), seed).run();
  });
});
