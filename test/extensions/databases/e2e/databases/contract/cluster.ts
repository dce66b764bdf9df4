/** A cluster of any store with its application. Everything that is done to it is a command of kvctl, or a copy of a directory. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, type TestContext } from 'vitest';
import type { NodeRow } from '../../../../../../src/cluster/inspect/status.ts';
import { clusterPaths } from '../../../../../../src/cluster/state/paths.ts';
import { loadState } from '../../../../../../src/cluster/state/state-file.ts';
import { DATABASES } from '../../../../../../src/extensions/databases/databases.ts';
import { decodePlans } from '../../../../../../src/lib/next-step.ts';
import { commandsOf } from '../../../../../../src/lib/next-step-text.ts';
import { type NodeStatus, nodeStatus } from '../../../../../../src/store/api/api.ts';
import { DIALECT_HEADER, NATIVE } from '../../../../../../src/store/api/dialect-header.ts';
import { type RanHere, runHere } from '../../../../../cli/here.ts';
import type { Home } from '../../../../../cli/kvctl.ts';
import { freePorts, until } from '../../../../../cluster/sandbox.ts';
import { sharedHome } from '../../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../../support/require.ts';
import { Application } from './application.ts';
import { has, type Store } from './exceptions.ts';
import { truncateLog } from './logs.ts';

export const PATIENT = ['--wait-timeout', '100s'];

/** Returns a function that gives the tests of a `describe` the same cluster, and a new one after a test has failed. */
export function sharedCluster(store: Store, followers: number): (context: TestContext) => Promise<Cluster> {
  const home = sharedHome();
  let cluster: Cluster | undefined;
  return async (context) => {
    if (store !== 'kvctl') requireEngine(context, store);
    context.onTestFailed(async () => {
      cluster = undefined;
      await runHere(home, ['down', '--purge']);
    });
    cluster ??= await Cluster.start(store, home, followers);
    return cluster;
  };
}

export class Cluster {
  readonly store: Store;
  readonly app: Application;
  /** The commands since the last `reset`, for the message of a failure. */
  readonly steps: string[] = [];
  readonly #home: Home;
  #variables: Readonly<Record<string, string>> = {};

  private constructor(store: Store, home: Home) {
    this.store = store;
    this.#home = home;
    // The address of kvctl's own store does not follow the leader.
    this.app = new Application(store, () => (store === 'kvctl' ? this.#urlOf(this.leader) : `${this.#variables['DATABASE_URL']}`));
  }

  static async start(store: Store, home: Home, followers: number): Promise<Cluster> {
    const cluster = new Cluster(store, home);
    const engine = store === 'kvctl' ? [] : ['--engine', store];
    await cluster.must(
      'up',
      ...engine,
      '--followers',
      `${followers}`,
      '--quorum',
      '1',
      '--delay',
      '0',
      '--port',
      `${await freePorts(30)}`,
      ...PATIENT,
    );
    cluster.#variables = JSON.parse(await cluster.must('env', '-o', 'json')).variables;
    await cluster.app.use((session) => session.prepare());
    return cluster;
  }

  get leader(): string {
    return this.#nodes.find(({ role }) => role === 'leader')?.id as string;
  }

  get followers(): string[] {
    return this.#nodes.flatMap(({ id, role }) => (role === 'leader' ? [] : id));
  }

  /** Leads to the first follower. */
  get replicaUrl(): string {
    return this.store === 'kvctl' ? this.#urlOf(this.followers[0] as string) : `${this.#variables['REPLICA_DATABASE_URL']}`;
  }

  /** Leads to the database of a node, whatever its role. */
  addressOf(id: string, variables = this.#variables): string {
    return `${variables[`${id.toUpperCase()}_DATABASE_URL`]}`;
  }

  dataDirOf(id: string): string {
    return join(clusterPaths('default', this.#home.path).dataRoot, id);
  }

  async rowOf(id: string): Promise<(NodeRow & { readonly replaced_data?: string }) | undefined> {
    const { stdout } = await runHere(this.#home, ['status', '-o', 'json']);
    return (JSON.parse(stdout).nodes as NodeRow[]).find(({ node }) => node === id);
  }

  /** Runs statements of the application on a node, and returns the result of the last. */
  execute(id: string, ...statements: string[]): Promise<unknown> {
    this.steps.push(`on ${id}: ${statements.join('; ')}`);
    return this.app.run(statements, this.addressOf(id));
  }

  async administer(id: string, ...statements: string[]): Promise<unknown> {
    const { variables } = JSON.parse(await this.must('env', '--admin', '-o', 'json'));
    return this.app.run(statements, this.addressOf(id, variables));
  }

  /** Makes the applier of a replica of MariaDB fail, with a row for a table that it lacks. */
  async breakReplay(id: string): Promise<void> {
    await this.execute(this.leader, 'create table missing (id int)');
    await this.must('parity', '--wait', '60s');
    await this.administer(id, 'set sql_log_bin = 0', 'drop table missing');
    await this.execute(this.leader, 'insert into missing values (1)', 'drop table missing');
    await until(`the replay of ${id} fails`, async () => `${(await this.rowOf(id))?.waiting_for}`.includes('cannot apply'));
  }

  truncateLog(id: string, share: number): void {
    this.steps.push(`${id} keeps ${share} of its log`);
    truncateLog(this.store, this.dataDirOf(id), share);
  }

  async run(...words: string[]): Promise<RanHere> {
    const ran = await runHere(this.#home, words);
    this.steps.push(`${words.join(' ')} → ${ran.exitCode}${ran.exitCode === 0 ? '' : `\n${ran.marked}`}`);
    return { ...ran, marked: ran.marked.replaceAll(/\s+(! )?/g, ' ') };
  }

  /** Returns the output of a command that must succeed. */
  async must(...words: string[]): Promise<string> {
    const { exitCode, stdout } = await this.run(...words);
    expect(exitCode, this.steps.join('\n')).toBe(0);
    return stdout;
  }

  /** Returns when all nodes run and are in sync, with this quorum and without delays. */
  async reset(quorum: number): Promise<void> {
    await this.mend();
    this.steps.length = 0;
    await this.must('quorum', `${quorum}`);
    this.app.quorum = quorum;
  }

  async mend(): Promise<void> {
    await this.run('heal');
    await this.must('network', '--delay', '0');
    await this.must('restart', ...PATIENT);
    await this.must('parity', '--wait', '60s');
    // A replica of Redis that has just received a copy has no position in its files until it streams.
    await until('all followers stream', () => this.#areAllStreaming());
  }

  /** Runs the commands that the status has for each replica that is stuck. Returns the findings. */
  async repairStuck(): Promise<string[]> {
    const { replicas } = await this.statusOf(this.leader);
    const reports = replicas.flatMap(({ stuck }) => stuck ?? []);
    for (const line of reports.flatMap(({ next }) => decodePlans(next)[0] ?? []).flatMap(commandsOf))
      await this.must(...line.split(' '), ...PATIENT);
    return reports.map(({ finding }) => finding);
  }

  async kill(...ids: string[]): Promise<void> {
    const mayStopAllCopies = ids.includes(this.leader) && ids.length > this.app.quorum;
    await this.must('kill', ids.join(), '--signal', mayStopAllCopies && has(this.store, 'acknowledges from memory') ? 'TERM' : 'KILL');
  }

  /** Starts nodes that cannot become ready, and returns when they respond. */
  async startUnready(...ids: string[]): Promise<void> {
    await this.run('restart', ids.join(), '--wait-timeout', '100ms');
    const responds = (id: string): Promise<boolean> =>
      fetch(`${this.#urlOf(id)}/status`).then(
        ({ ok }) => ok,
        () => false,
      );
    for (const id of ids) await until(`${id} responds`, () => responds(id));
  }

  /** Copies the directory of a node, as a snapshot of its disk would. Returns the function that puts it back once the node is down. */
  async snapshot(id: string): Promise<() => Promise<void>> {
    const data = this.dataDirOf(id);
    const copy = join(this.#home.path, `copy-of-${id}`);
    rmSync(copy, { recursive: true, force: true });
    await this.must('pause', id);
    await execa('cp', ['-Rp', data, copy]);
    await this.must('resume', id);
    return async () => {
      this.steps.push(`${id} gets its older copy`);
      if (this.store !== 'kvctl') DATABASES[this.store].server.removeLeftovers?.(data);
      rmSync(data, { recursive: true });
      await execa('mv', [copy, data]);
    };
  }

  /** Returns the body of the leader's response. */
  async readCommitted(key: string): Promise<unknown> {
    return (await fetch(`${this.#urlOf(this.leader)}/kv/${key}?read=committed`, { headers: { [DIALECT_HEADER]: NATIVE } })).json();
  }

  async expectAllWrites(): Promise<void> {
    await this.app.expectAllWrites(this.steps.join('\n'));
  }

  /** Unlike a command, this can run beside another one. */
  async statusOf(id: string): Promise<NodeStatus> {
    return nodeStatus.parse(await (await fetch(`${this.#urlOf(id)}/status`, { headers: { [DIALECT_HEADER]: NATIVE } })).json());
  }

  async #areAllStreaming(): Promise<boolean> {
    const { replicas } = await this.statusOf(this.leader);
    return replicas.every(({ link }) => link === 'stream');
  }

  get #nodes(): ReturnType<typeof loadState>['nodes'] {
    return loadState('default', this.#home.path).nodes;
  }

  #urlOf(id: string): string {
    return this.#nodes.find((node) => node.id === id)?.url as string;
  }
}
