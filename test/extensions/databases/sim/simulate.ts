/** Runs the real gateway through the steps of a seed. Then the faults end, and an operator follows the gateway's advice. */

import { until } from '../../../../src/io/wait.ts';
import { decodePlans } from '../../../../src/lib/next-step.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import type { Ms } from '../../../../src/lib/units.ts';
import type { PromoteRequest } from '../../../../src/store/api/api.ts';
import { Checker, type Violation } from './checker.ts';
import { Client } from './client.ts';
import { ModelCluster } from './model-cluster.ts';
import type { ModelServer } from './model-server.ts';
import { Operator } from './operator.ts';
import { type Action, drawSchedule, type Schedule, type Step } from './steps.ts';

/** Longer than any timeout of a request. */
const RESPONSE_MS: Ms = 45_000;
/** The time in which the gateway has to bring healthy servers to the state that it reports. */
const REST_MS: Ms = 5_000;
/** The same for etcd, which may have to elect a leader first. */
const ELECTING_REST_MS: Ms = 12_000;
/** Longer than a primary that has started waits for its replicas. */
const OPENING_MS: Ms = 22_000;
const LOAD_WRITES = 12;
const RETRY_MS: Ms = 40;
const MAX_ADVICE = 8;
const NO_TROUBLE = { slowMs: 0, failure: 0 };

export interface Result {
  readonly violation: Violation | null;
  /** Every step and response, with its time. */
  readonly history: readonly string[];
  readonly writes: number;
  readonly promotions: number;
}

/** @param kept the numbers of the steps to run, from 0; null for all */
export async function simulateGateway(seed: number, kept: readonly number[] | null = null): Promise<Result> {
  const random = new Prng(seed);
  const schedule = drawSchedule(random.fork('schedule'));
  return new Simulation(schedule, random).run(schedule.steps.filter((_, number) => kept?.includes(number) ?? true));
}

class Simulation {
  readonly #cluster: ModelCluster;
  readonly #checker: Checker;
  readonly #client: Client;
  readonly #operator: Operator;
  readonly #firstQuorum: number;
  readonly #history: string[] = [];
  readonly #copies = new Map<ModelServer, Pick<ModelServer, 'log' | 'role'>>();
  /** Ends of faults that are still due. */
  readonly #repairs = new Set<() => void>();
  #crashAtSave: Ms | null = null;
  #failingSaves: Extract<Action, { do: 'fail saves' }> | null = null;
  /** True once only the operator starts nodes. */
  #isRecovering = false;
  #hasLostLog = false;
  #isResting = false;

  constructor({ flavor, nodes, quorum }: Schedule, random: Prng) {
    this.#cluster = new ModelCluster(flavor, nodes, random);
    this.#checker = new Checker(this.#cluster, quorum);
    this.#client = new Client(this.#cluster, this.#checker, (line) => this.#log(line));
    this.#operator = new Operator(this.#cluster, this.#client, (line) => this.#log(line));
    this.#firstQuorum = quorum;
    this.#log(`${flavor}, ${nodes} nodes, quorum ${quorum}`);
    this.#cluster.observer = {
      sent: (call, node) => this.#checker.sent(call, node),
      opened: (server) => {
        this.#log(`${server.id} takes writes in epoch ${server.epoch}`);
        this.#checker.opened(server);
      },
      receives: (replica, source) => this.#checker.receives(replica, source),
      halted: () => this.#crashGateway(RETRY_MS),
      saving: (file) => this.#failSave(file, 'before'),
      saved: (file) => {
        this.#checker.saved(file);
        if (this.#crashAtSave !== null) this.#crashGateway(this.#crashAtSave);
        else this.#failSave(file, 'after');
      },
    };
  }

  async run(steps: readonly Step[]): Promise<Result> {
    await this.#cluster.time.run(this.#play(steps));
    const { violation, acknowledged } = this.#checker;
    return { violation, history: this.#history, writes: acknowledged.size, promotions: this.#cluster.term.epoch - 1 };
  }

  async #play(steps: readonly Step[]): Promise<void> {
    this.#startGateway();
    await this.#cluster.time.delay(500);
    for (const server of this.#cluster.servers) this.#take({ do: 'copy' }, server);
    for (const step of steps) {
      await this.#cluster.time.delay(step.afterMs);
      if (this.#checker.violation !== null) return;
      const { do: action, node, afterMs: _, ...rest } = step;
      const server = node === 'primary' ? this.#cluster.primary : this.#cluster.server(node);
      this.#log(`> ${action} (${server.id}) ${JSON.stringify(rest)}`);
      const done = this.#take(step, server);
      if (action === 'rest' || action === 'rehearse') await done;
    }
    await this.#recover();
    this.#checker.checkRefusals();
  }

  #take(step: Action, server: ModelServer): unknown {
    const client = this.#client;
    switch (step.do) {
      case 'write':
        return client.write();
      case 'application write':
        return client.writeAsApplication();
      case 'load':
        return this.#load(step.forMs);
      case 'status':
        return client.status(server.node);
      case 'quorum':
        return client.setQuorum(step.quorum);
      case 'network':
        return client.changeNetwork(server.node, step.request);
      case 'promote':
        return this.#promote(server, step);
      case 'rehearse':
        return this.#rehearse(server, step.request);
      case 'hold':
      case 'catch-up':
        return client.catchUp(step.do === 'hold');
      case 'rest':
        return this.#rest();
      case 'heal':
        return this.#heal();
      case 'copy':
        return this.#copies.set(server, { log: server.log.slice(0, server.applied), role: server.role });
      case 'kill':
      case 'restore':
        this.#kill(server, step.do === 'restore');
        return this.#repairAfter(step.forMs, () => this.#isRecovering || this.#cluster.start(server));
      case 'get stuck':
        return server.disturb({ isStuck: server.isStuck || this.#mayGetStuck(server) });
      case 'reset log':
        return this.#resetLog(this.#cluster.primary);
      case 'fail saves':
        this.#failingSaves = step;
        return undefined;
      case 'pause':
        if (server.state === 'running') server.disturb({ state: 'paused' });
        return this.#repairAfter(step.forMs, () => server.state === 'paused' && server.disturb({ state: 'running' }));
      case 'freeze':
        client.setFrozen(true);
        return this.#repairAfter(step.forMs, () => client.setFrozen(false));
      case 'block':
        server.disturb({ isBlocked: true });
        return this.#repairAfter(step.forMs, () => server.disturb({ isBlocked: false }));
      case 'trouble':
        server.disturb({ trouble: step });
        return this.#repairAfter(step.forMs, () => server.disturb({ trouble: NO_TROUBLE }));
      case 'crash gateway':
        return this.#crashGateway(step.forMs);
      case 'crash at next save':
        this.#crashAtSave = step.forMs;
        return undefined;
    }
  }

  /** A script repeats a promotion that has failed. */
  async #promote({ node }: ModelServer, { request, attempts }: Extract<Action, { do: 'promote' }>): Promise<void> {
    for (let left = attempts; left > 0 && !this.#isResting && !(await this.#client.promote(node, request)); left -= 1)
      await this.#cluster.time.delay(RETRY_MS);
  }

  async #rehearse({ node }: ModelServer, request: PromoteRequest): Promise<void> {
    const { servers } = this.#cluster;
    // A scenario lets the network run before it promotes a follower of a running primary.
    this.#client.setFrozen(false);
    await this.#rest();
    // The remaining faults last until the end, except those that make responses depend on chance.
    const repairs = [...this.#repairs];
    this.#repairs.clear();
    for (const server of servers) server.disturb({ trouble: NO_TROUBLE });
    await this.#cluster.time.delay(OPENING_MS);
    const ask = async (isDryRun: boolean): Promise<string> => {
      const response = await this.#client.promote(node, { ...request, dry_run: isDryRun });
      if (response === null) return `refused with ${this.#client.lastError?.code}`;
      return `${response.forced ? 'unsafe' : 'safe'} with quorum ${response.write_quorum}`;
    };
    const predicted = await ask(true);
    const actual = await ask(false);
    this.#checker.must(predicted === actual, 'same verdict', `the dry run says "${predicted}", and the promotion "${actual}"`);
    for (const repair of repairs) this.#repairs.add(repair);
  }

  async #load(forMs: Ms): Promise<void> {
    for (let write = 0; write < LOAD_WRITES && !this.#isResting; write += 1) {
      void (write % 2 === 0 ? this.#client.write() : this.#client.writeAsApplication());
      await this.#cluster.time.delay(forMs / LOAD_WRITES);
    }
  }

  #resetLog(primary: ModelServer): void {
    if (primary.state !== 'running' || !primary.isWritable) return;
    primary.resetLog();
    this.#checker.logReset(primary);
    this.#hasLostLog = true;
  }

  #mayGetStuck(server: ModelServer): boolean {
    return server !== this.#cluster.primary && server.role === 'replica';
  }

  #failSave(file: string, moment: 'before' | 'after'): void {
    const failing = this.#failingSaves;
    if (failing?.moments[0] !== moment || ![file, 'any'].includes(failing.file)) return;
    this.#failingSaves = { ...failing, moments: failing.moments.slice(1) };
    this.#log(`the save of ${file} fails ${moment} the rename`);
    throw new Error('EIO');
  }

  #kill(server: ModelServer, isRestored: boolean): void {
    const before = server.log;
    server.kill();
    if (isRestored) this.#restore(server);
    this.#checker.damaged(before);
  }

  #restore(server: ModelServer): void {
    const [before, copy] = [server.log, this.#copies.get(server)];
    if (copy === undefined) return;
    server.replaceLog(copy.log);
    server.role = copy.role;
    this.#checker.restored(server, before);
    this.#hasLostLog = true;
  }

  #repairAfter(ms: Ms, repair: () => void): void {
    this.#repairs.add(repair);
    this.#cluster.time.after(ms, () => this.#repairs.delete(repair) && repair());
  }

  #crashGateway(forMs: Ms): void {
    this.#log('the gateway crashes');
    this.#crashAtSave = null;
    this.#cluster.crashGateway();
    this.#checker.gatewayCrashed();
    this.#repairAfter(forMs, () => this.#startGateway());
  }

  /** A new gateway has only its files. The simulated network is not among them, so the command line sends that again. */
  #startGateway(): void {
    if (this.#cluster.gateway !== null) return;
    const { network } = this.#checker;
    const gateway = this.#cluster.startGateway(this.#firstQuorum);
    for (const [node, link] of network.links.entries()) gateway.changeNetwork(node === 0 ? 1 : 0, { nodes: { [`n${node + 1}`]: link } });
    for (const [a = 0, b = 0] of [...network.cuts].map((pair) => pair.split(' ').map(Number)))
      gateway.changeNetwork(a, { nodes: { [`n${b + 1}`]: { is_partitioned: true } } });
  }

  /** Ends all faults. The delays stay, and so do replicas that are stuck. */
  #heal(): void {
    this.#crashAtSave = null;
    for (const repair of this.#repairs) repair();
    this.#repairs.clear();
    const { servers } = this.#cluster;
    for (const server of servers) {
      if (!this.#isRecovering) this.#cluster.start(server);
      this.#client.changeNetwork(server.node, { nodes: { '*': { is_partitioned: false, loss: 0 } } });
    }
  }

  /** Waits for all responses, sends nothing for a while, and then compares the reports with the servers. */
  async #rest(): Promise<void> {
    const [checker, { time }] = [this.#checker, this.#cluster];
    this.#crashAtSave = null;
    this.#failingSaves = null;
    this.#isResting = true;
    const isIdle = () => checker.openRequests.length === 0 && this.#cluster.gateway !== null;
    await until(isIdle, { withinMs: RESPONSE_MS, everyMs: 100, time });
    checker.must(isIdle(), 'response', `${checker.openRequests[0]?.name} got no response`);
    const since = time.now();
    await time.delay(this.#cluster.raft === null ? REST_MS : ELECTING_REST_MS);
    this.#isResting = false;
    checker.checkDisks();
    checker.checkAtRest(since);
    const { primary } = this.#cluster;
    const status = await this.#client.status(primary.node);
    if (status !== null && this.#cluster.servers.every((server) => server.disturbedAt <= since) && primary.isHealthySince(since))
      checker.checkStatusAtRest(status);
  }

  async #recover(): Promise<void> {
    this.#isRecovering = true;
    this.#log('> all faults end');
    for (let round = 0; round < MAX_ADVICE && this.#checker.violation === null; round += 1) {
      this.#heal();
      const since = this.#cluster.time.now();
      await this.#rest();
      if (this.#cluster.servers.every(({ disturbedAt }) => disturbedAt <= since) && (await this.#followAdvice())) return;
    }
    this.#checker.must(false, 'recovery', `the cluster is not healthy after ${MAX_ADVICE} rounds of advice`);
  }

  /** Gets writes to succeed first, and then repairs the other nodes. Returns true if nothing is left to do. */
  async #followAdvice(): Promise<boolean> {
    const [client, checker, operator, { servers, primary, flavor }] = [this.#client, this.#checker, this.#operator, this.#cluster];
    const status = await client.status(primary.node);
    this.#log(`${primary.id}: ${status?.phase} ${status?.waiting_for} ${status?.replicas.map(({ link }) => link)}`);
    checker.must(!status?.is_outdated || this.#hasLostLog, 'recovery', `${primary.id} is outdated, although no data were damaged`);
    const plans = await operator.diagnose(status);
    if (plans !== null || status === null) return operator.follow(plans ?? []).then(() => false);
    // A held replica of Redis acknowledges nothing.
    if (flavor === 'redis' && this.#cluster.links.some(({ isHeld }) => isHeld)) await client.setQuorum(0);
    checker.must(await client.write(), 'diagnosis', 'it failed');
    for (const { stuck } of status.replicas) await operator.follow(decodePlans(stuck?.next ?? []));
    for (const server of servers) this.#cluster.start(server);
    return status.replicas.every(({ is_up, link }) => is_up && link === 'stream');
  }

  #log(line: string): void {
    if (this.#checker.violation === null) this.#history.push(`${this.#cluster.time.now().toFixed(1).padStart(9)}  ${line}`);
  }
}
