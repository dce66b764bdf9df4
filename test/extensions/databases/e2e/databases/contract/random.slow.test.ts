/**
 * Random faults under load lose no acknowledged write, unless a command has refused and was forced, and a cluster whose files are intact
 * opens without force. Each seed begins with all nodes in sync, so the seeds of a store share a cluster.
 */

import { describe, expect, test } from 'vitest';
import { within } from '../../../../../../src/io/wait.ts';
import { Prng } from '../../../../../../src/lib/prng.ts';
import { until } from '../../../../../cluster/sandbox.ts';
import { consecutiveSeeds } from '../../../../../support/seeds.ts';
import { type Cluster, PATIENT, sharedCluster } from './cluster.ts';
import { has, STORES, type Store } from './exceptions.ts';
import { OPEN_SESSION, type Session } from './sessions.ts';

const SEEDS = consecutiveSeeds(3);
const FOLLOWERS = 3;
const STATUS_MS = 500;
const FAULTS = [
  'switch over',
  'kill leader',
  'cut off leader',
  'restart nodes',
  'older leader',
  'older follower',
  'down and up',
  'truncated leader',
  'truncated follower',
  'failed applier',
  'kill within DDL',
] as const;
type Fault = (typeof FAULTS)[number];

/** What other clients do: on the leader, then in a session on a replica that stays open, and then on the leader again. */
const SQL_CLIENTS = {
  prepare: ['create table if not exists reports (id int)'],
  read: ['begin', 'select count(*) from reports'],
  change: ['alter table reports add note text', 'drop table reports'],
};
const REDIS_CLIENTS = {
  prepare: ['del visitors', 'pfadd visitors ada'],
  read: ['pfcount visitors', 'multi', 'scard ids'],
  change: ['pexpire visitors 1'],
};

function isPossible(store: Store, fault: Fault): boolean {
  if (fault === 'failed applier') return has(store, 'acknowledges without applying');
  if (fault === 'kill within DDL') return has(store, 'fails after a crash within DDL');
  return !fault.startsWith('truncated') || !has(store, 'has no statements');
}

class Round {
  readonly #cluster: Cluster;
  readonly #prng: Prng;
  /** True after a refusal was overruled. */
  #wasForced = false;
  /** A session with an open transaction on a replica. */
  #reader: Session | null = null;

  constructor(cluster: Cluster, seed: number) {
    this.#cluster = cluster;
    this.#prng = new Prng(seed);
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    const { app, store } = cluster;
    const fault = this.#pick(FAULTS.filter((each) => isPossible(store, each)));
    // At quorum 0, damage to the leader destroys the only copy of its last writes.
    const drawn = this.#pick(fault === 'older leader' || fault === 'truncated leader' ? [1, 2] : [0, 1, 1, 2]);
    const quorum = has(store, 'has no quorum above 1') ? Math.min(drawn, 1) : drawn;
    await cluster.reset(quorum);
    const { leader } = cluster;
    const followers = this.#shuffled(cluster.followers);
    const [victim = ''] = followers;
    const others = store === 'redis' ? REDIS_CLIENTS : SQL_CLIENTS;
    if (!has(store, 'has no statements')) {
      await cluster.execute(leader, ...others.prepare);
      await cluster.must('parity', '--wait', '60s');
      this.#reader = await OPEN_SESSION[store](cluster.addressOf(this.#pick(followers)));
      for (const statement of others.read) await this.#reader.run(statement);
    }
    if (fault === 'failed applier') await cluster.breakReplay(victim);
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
      if (this.#reader !== null && this.#prng.next() < 0.5) await cluster.execute(leader, ...others.change);
      await load.advance(5 + this.#prng.int(20));
      await this.#inject(fault, followers, restore);
      this.#reader?.close();
      if (this.#mayGetStuck && (await this.#hasStuckReplica())) {
        // A repair replays the writes of all earlier rounds, so a load during it would make each later one longer.
        await load.stop();
        for (const finding of await cluster.repairStuck()) console.info(`repaired: ${finding}`);
        load = app.startLoad();
      }
      await cluster.mend();
      await load.advance(5);
    } finally {
      this.#reader?.close();
      await load.stop();
    }
    if (this.#wasForced) await app.acceptLosses();
    await cluster.expectAllWrites();
    console.info(`${store}: ${fault} at quorum ${quorum}${this.#wasForced ? ', forced' : ''}; ${app.total} writes so far`);
  }

  async #inject(fault: Fault, followers: readonly string[], restore: (() => Promise<void>) | null): Promise<void> {
    const cluster = this.#cluster;
    const { leader } = cluster;
    const [victim = ''] = followers;
    const alsoVictim = this.#prng.next() < 0.4 ? [victim] : [];
    const damage = async (id: string): Promise<void> => (restore === null ? cluster.truncateLog(id, this.#pick([0, 0.5, 0.9])) : restore());
    switch (fault) {
      case 'down and up':
        await cluster.must('down');
        await cluster.must('up', ...PATIENT);
        return;
      case 'kill within DDL':
        await cluster.run('heal');
        return this.#killWithinDdl(victim);
      case 'failed applier':
        await cluster.kill(leader);
        await cluster.run('heal');
        return this.#promoteOrReturn(followers.slice(1), [leader]);
      case 'switch over':
        await cluster.run('heal');
        expect(await this.#promote(this.#pick(followers), false), cluster.steps.join('\n')).toBe(true);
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
      case 'truncated leader':
        await cluster.kill(leader);
        await damage(leader);
        await cluster.run('heal');
        return this.#startDamagedLeader();
      case 'older follower':
      case 'truncated follower': {
        const losesLeader = alsoVictim.length > 0 && !has(cluster.store, 'trusts a follower that restarts');
        await cluster.kill(...(losesLeader ? [leader, victim] : [victim]));
        await damage(victim);
        await cluster.run('heal');
        await cluster.startUnready(victim);
        if (losesLeader) await this.#promoteOrReturn(this.#mayFailToReplay(fault) ? followers.slice(1) : followers, [leader]);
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
    const { exitCode, marked } = await this.#unblocking(this.#cluster.run('promote', successor));
    if (exitCode === 0) return true;
    expect(marked, this.#cluster.steps.join('\n')).toContain('--force');
    if (!insists) return false;
    await this.#unblocking(this.#cluster.must('promote', successor, '--force'));
    this.#wasForced = true;
    return true;
  }

  /** Ends the reader's transaction if the status reports it during a promotion, as an operator would. */
  async #unblocking<T>(promotion: Promise<T>): Promise<T> {
    const cluster = this.#cluster;
    while ((await within(STATUS_MS, promotion)) === null) {
      const statuses = await Promise.all(cluster.followers.map((id) => cluster.statusOf(id).catch(() => null)));
      if (statuses.some((status) => status?.is_blocked)) this.#reader?.close();
    }
    return promotion;
  }

  /** The replica applies little else than DDL meanwhile, so its end probably interrupts such a statement. */
  async #killWithinDdl(victim: string): Promise<void> {
    const cluster = this.#cluster;
    this.#reader?.close();
    const statements = ['create table churn (id int)', 'alter table churn add note text', 'drop table churn'];
    let isKilled = false;
    const churn = async (): Promise<void> => {
      while (!isKilled) await cluster.app.run(statements, cluster.addressOf(cluster.leader));
    };
    const kill = async (): Promise<void> => {
      await until(
        'the DDL arrives',
        async () => ((await cluster.app.run([`show tables like 'churn'`], cluster.addressOf(victim))) as unknown[]).length > 0,
      );
      await cluster.kill(victim);
    };
    await Promise.all([churn(), kill().finally(() => (isKilled = true))]);
  }

  get #mayGetStuck(): boolean {
    return has(this.#cluster.store, 'fails after a crash within DDL');
  }

  #mayFailToReplay(fault: Fault): boolean {
    return fault.startsWith('truncated') && has(this.#cluster.store, 'has tables ahead of a truncated log');
  }

  /** Ends the faults, and waits until each replica has applied the log or failed. */
  async #hasStuckReplica(): Promise<boolean> {
    await this.#cluster.run('heal');
    await this.#start([]);
    await this.#cluster.run('parity', '--wait', '60s');
    return (await this.#cluster.statusOf(this.#cluster.leader)).replicas.some(({ stuck }) => stuck !== undefined);
  }

  /** Without ids, it starts all nodes that are down. */
  async #start(ids: readonly string[]): Promise<void> {
    const { exitCode, marked } = await this.#cluster.run('restart', ...ids, ...PATIENT);
    expect(exitCode === 0 || (this.#mayGetStuck && /cannot (apply|receive) the log/.test(marked)), this.#cluster.steps.join('\n')).toBe(
      true,
    );
  }

  /** A leader that has lost writes does not open, and another node has to take over. */
  async #startDamagedLeader(): Promise<void> {
    const { exitCode, marked } = await this.#cluster.run('restart', this.#cluster.leader, ...PATIENT);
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
