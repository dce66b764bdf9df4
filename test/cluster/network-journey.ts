/**
 * Types a random sequence of commands on a cluster of three nodes. After each, it compares three things: the network that the commands
 * have asked for, the one that `kvctl network` shows, and the followers that a write really reaches.
 *
 * The expectation is kept from the typed commands alone. A write either arrives in the end or never, so no assertion
 * depends on the speed of the machine.
 */

import { watch } from 'node:fs';
import { expect } from 'vitest';
import { observeNodes } from '../../src/cluster/drivers/select-driver.ts';
import { accessTo } from '../../src/cluster/inspect/cluster-ref.ts';
import { DEFAULT_SEED } from '../../src/cluster/spec/spec.ts';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { loadState } from '../../src/cluster/state/state-file.ts';
import { KvctlError } from '../../src/lib/errors.ts';
import { Prng } from '../../src/lib/prng.ts';
import type { NetworkResponse } from '../../src/store/api/api.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import { runHere } from '../cli/here.ts';
import { finished, type Home, MEASURED } from '../cli/kvctl.ts';
import { docker } from '../support/docker.ts';
import { freePorts, until } from './sandbox.ts';

const IDS = ['n1', 'n2', 'n3'];
const SHORT_DELAYS = ['0', '2', '5', '0-6', '3-9'];
const PATIENT = '--wait-timeout 100s';
const JOURNEY_COMMANDS = [
  'network',
  'partition',
  'heal',
  'kill',
  'pause',
  'resume',
  'restart',
  'promote',
  'bench',
  'down',
  'two at once',
  'killed halfway',
  'over HTTP',
  'docker restart',
  'docker start',
] as const;
const UP_OPTIONS = { processes: '', containers: '--target compose ', redis: '--engine redis ' };
type ClusterKind = keyof typeof UP_OPTIONS;
type JourneyCommand = (typeof JOURNEY_COMMANDS)[number];

interface AskedNode {
  delay: string;
  loss: number;
  process: 'running' | 'paused' | 'down';
}

export class NetworkJourney {
  /** Every command so far, for the message of a failure. */
  readonly typed: string[] = [];
  readonly #home: Home;
  readonly #prng: Prng;
  readonly #isDatabase: boolean;
  readonly #hasContainers: boolean;
  readonly #nodes: Record<string, AskedNode> = {};
  /** Pairs like `n1 n3`, in the order of their ids. */
  readonly #cuts = new Set<string>();
  #leader = 'n1';
  /** The keys that a follower must not have yet, because they were written while it was cut off or lost every message. */
  readonly #withheld = new Map<string, string[]>(IDS.map((id) => [id, []]));
  #writes = 0;

  private constructor(home: Home, seed: number, kind: ClusterKind) {
    this.#home = home;
    this.#prng = new Prng(seed);
    this.#isDatabase = kind === 'redis';
    this.#hasContainers = kind === 'containers';
    // The leader is not named, so it gets the most frequent delay.
    for (const id of IDS) this.#nodes[id] = { delay: '4', loss: 0, process: 'running' };
  }

  static async begin(home: Home, seed: number, kind: ClusterKind): Promise<NetworkJourney> {
    const journey = new NetworkJourney(home, seed, kind);
    await journey.#type(`up ${UP_OPTIONS[kind]}--followers 2 --quorum 0 --delay n2=4,n3=4 --port ${await freePorts(12)} ${PATIENT}`);
    return journey;
  }

  /** Types each kind of command once in a random order, and skips one that does not fit the cluster's state. */
  async round(): Promise<void> {
    const order = JOURNEY_COMMANDS.map((command) => ({ command, rank: this.#prng.next() })).sort((a, b) => a.rank - b.rank);
    for (const { command } of order) {
      const before = this.typed.length;
      await this.#perform(command);
      if (this.typed.length > before) await this.#check();
    }
  }

  async #perform(command: JourneyCommand): Promise<void> {
    const follower = this.#pick(this.#followers());
    const node = this.#node(follower);
    switch (command) {
      case 'network':
        return this.#changeNetwork(follower);
      case 'partition':
        if (node.process !== 'running') return;
        for (const other of IDS) if (other !== follower) this.#cuts.add(pairOf(follower, other));
        return this.#type(`partition ${follower}`);
      case 'heal':
        return this.#heal(node.process === 'running' && this.#prng.next() < 0.3 ? follower : null);
      case 'kill':
      case 'pause':
        if (node.process !== 'running') return;
        node.process = command === 'kill' ? 'down' : 'paused';
        return this.#type(`${command} ${follower}`);
      case 'resume':
        return this.#resume();
      case 'restart':
        return this.#restartAll();
      case 'promote':
        return this.#promote(follower);
      case 'bench':
        return this.#bench();
      case 'down':
        await this.#type('down');
        this.#cuts.clear();
        this.#markRunning();
        return this.#type(`up ${PATIENT}`);
      case 'two at once':
        return this.#changeDuringRestart(follower);
      case 'killed halfway':
        return this.#killHalfway(follower);
      case 'over HTTP':
        return this.#changeOverHttp();
      case 'docker restart':
      case 'docker start':
        return this.#hasContainers ? this.#restartWithDocker(command, follower) : undefined;
    }
  }

  /** The restart of a follower behind a partition ends only after the `heal`. */
  async #changeDuringRestart(follower: string): Promise<void> {
    await this.#repair();
    await this.#type(`partition ${follower}`);
    const change = `network --delay ${this.#askForNewDelay()}`;
    const lines = [`restart ${follower} ${PATIENT}`, change, 'heal'];
    this.typed.push(lines.join(' & kvctl '));
    const results = await Promise.all(lines.map((line) => this.#home.kvctl(line.split(' '))));
    for (const { exitCode, stderr } of results) expect(exitCode, `${this.#story()}\n${stderr}`).toBe(0);
  }

  /** Kills a command as soon as it has replaced the state file, which is before it sends the table. */
  async #killHalfway(follower: string): Promise<void> {
    const isHeal = this.#prng.next() < 0.5 && this.#node(follower).process === 'running';
    if (isHeal) {
      await this.#type(`partition ${follower}`);
      this.#cuts.clear();
    }
    const line = isHeal ? 'heal' : `network --delay ${this.#askForNewDelay()}`;
    this.typed.push(`${line} (killed)`);
    const command = this.#home.start(line.split(' '));
    const { directory } = clusterPaths('default', this.#home.path);
    const watcher = watch(directory, (_event, file) => file === 'state.json' && command.kill('SIGKILL'));
    await finished(command).finally(() => watcher.close());
  }

  /** The next change by kvctl ends that over HTTP, although it sets another value. */
  async #changeOverHttp(): Promise<void> {
    const state = loadState('default', this.#home.path);
    const url = state.nodes.find(({ id }) => id === this.#leader)?.url as string;
    this.typed.push('(a loss of 1 and another seed at the leader, over HTTP)');
    await new KvClient(accessTo(state)).setNetwork(url, { seed: 9, nodes: { '*': { loss: 1 } } });
    await this.#type(`network --delay ${this.#askForNewDelay()}`);
  }

  /** `docker start` follows a change that the stopped containers have missed. */
  async #restartWithDocker(command: 'docker restart' | 'docker start', follower: string): Promise<void> {
    await this.#repair();
    const state = loadState('default', this.#home.path);
    const nodes = (await observeNodes(state)).filter(({ node }) => [this.#leader, follower].includes(node.id));
    const containers = nodes.map(({ container }) => container?.id as string);
    if (command === 'docker start') await this.#type(`kill ${this.#leader},${follower}`);
    await this.#type(`network --delay ${this.#askForNewDelay()}`);
    this.typed.push(`(${command} of ${this.#leader} and ${follower})`);
    expect(docker(command === 'docker start' ? 'start' : 'restart', ...containers).exitCode).toBe(0);
    const client = new KvClient(accessTo(state));
    const phases = () => Promise.all(state.nodes.map(async ({ url }) => (await client.status(url).catch(() => null))?.phase));
    await until(
      `all nodes are back after\n${this.#story()}`,
      async () => `${(await phases()).sort()}` === 'following,following,open',
      100_000,
    );
    // A node that is stopped with SIGTERM may hand over to another leader.
    this.#leader = IDS[(await phases()).indexOf('open')] as string;
  }

  /** Returns a delay that no node has, and expects it of all. */
  #askForNewDelay(): string {
    const delay = this.#pick(SHORT_DELAYS.filter((each) => IDS.every((id) => this.#node(id).delay !== each)));
    for (const id of IDS) this.#node(id).delay = delay;
    return delay;
  }

  async #changeNetwork(follower: string): Promise<void> {
    const delay = this.#pick(SHORT_DELAYS);
    if (this.#prng.next() < 0.5) {
      // A loss that is neither 0 nor 1 only delays a write.
      const loss = this.#pick([0, 0.01]);
      for (const id of IDS) Object.assign(this.#node(id), { delay, loss });
      return this.#type(`network --delay ${delay} --loss ${loss}`);
    }
    // This follower gets no write until the next change, which always follows.
    Object.assign(this.#node(follower), { delay, loss: 1 });
    await this.#type(`network --node ${follower} --delay ${delay} --loss 1`);
    await this.#check();
    this.#node(follower).loss = 0.02;
    await this.#type(`network --node ${follower} --loss 0.02`);
  }

  async #heal(follower: string | null): Promise<void> {
    for (const pair of this.#cuts) if (follower === null || pair.includes(follower)) this.#cuts.delete(pair);
    await this.#type(follower === null ? 'heal' : `heal ${follower}`);
  }

  async #resume(): Promise<void> {
    const paused = IDS.filter((id) => this.#node(id).process === 'paused');
    for (const id of paused) this.#node(id).process = 'running';
    if (paused.length > 0) await this.#type(`resume ${paused.join(',')}`);
  }

  async #restartAll(): Promise<void> {
    const cutOff = this.#followers().filter((id) => this.#isCut(id));
    if (cutOff.length === 2) await this.#heal(null);
    this.#markRunning();
    // The gateway of a database keeps running, so the start waits for a `heal`. Only the nodes that can become ready are restarted.
    const ids = this.#isDatabase ? IDS.filter((id) => !this.#isCut(id)) : IDS;
    await this.#type(`restart ${ids.join(',')} ${PATIENT}`);
    for (const id of IDS.filter((each) => !ids.includes(each))) await this.#type(`restart ${id} --wait-timeout 1s`, [4]);
  }

  /** A safe promotion at quorum 0 needs every node. */
  async #promote(follower: string): Promise<void> {
    await this.#repair();
    await this.#type(`promote ${follower}`);
    this.#leader = follower;
  }

  async #bench(): Promise<void> {
    // The cleanup and the comparison of the replicas would wait for a paused node.
    await this.#resume();
    const line = `bench --quorums 0 --delay 1 --seed 5 --writes 5 --initial-warmup 0 --out ${this.#home.path}/run-${this.typed.length}`;
    this.typed.push(line);
    const { exitCode, stderr } = await this.#home.kvctl(line.split(' '));
    expect(MEASURED, `${this.#story()}\n${stderr}`).toContain(exitCode);
  }

  async #repair(): Promise<void> {
    if (this.#cuts.size > 0) await this.#heal(null);
    await this.#resume();
    const down = IDS.filter((id) => this.#node(id).process === 'down');
    this.#markRunning();
    if (down.length > 0) await this.#type(`restart ${down.join(',')} ${PATIENT}`);
    await this.#type('parity --wait 60s');
  }

  async #check(): Promise<void> {
    const { stdout } = await runHere(this.#home, ['network', '-o', 'json']);
    const shown = JSON.parse(stdout) as NetworkResponse & { readonly leader: string };
    const state = loadState('default', this.#home.path);
    // A gateway takes one constant from a range, and only its API has the range.
    const { nodes: reported } = await new KvClient(accessTo(state)).network(
      state.nodes.find(({ id }) => id === this.#leader)?.url as string,
    );
    const linkOf = (id: string) => {
      const link = shown.nodes[id];
      return { delay: reported[id]?.given_delay ?? link?.delay, loss: link?.loss, isCut: link?.is_partitioned };
    };
    const askedOf = (id: string) => ({ delay: this.#node(id).delay, loss: this.#node(id).loss, isCut: this.#isCut(id) });
    const followers = this.#followers();
    expect([shown.leader, shown.seed, followers.map(linkOf)], this.#story()).toEqual([this.#leader, DEFAULT_SEED, followers.map(askedOf)]);
    const { stdout: status } = await runHere(this.#home, ['status', '-o', 'json']);
    expect(JSON.parse(status).warnings, `every node has the table after\n${this.#story()}`).toBeUndefined();
    await this.#checkWrite(shown);
  }

  async #checkWrite(shown: NetworkResponse): Promise<void> {
    const state = loadState('default', this.#home.path);
    const client = new KvClient(accessTo(state));
    const urlOf = (id: string): string => state.nodes.find((node) => node.id === id)?.url as string;
    const has = (id: string, key: string): Promise<boolean> =>
      client.get(urlOf(id), key, { read: 'local' }).then(
        () => true,
        (error: unknown) => (error instanceof KvctlError && error.code === 'key_not_found' ? false : Promise.reject(error)),
      );
    this.#writes += 1;
    const key = `key-${this.#writes}`;
    const { version } = await client.put(urlOf(this.#leader), key, '1', { timeoutMs: 60_000 });
    const running = this.#followers().filter((id) => this.#node(id).process === 'running');
    const isBlocked = (id: string): boolean => this.#isCut(id) || this.#node(id).loss === 1;
    for (const id of this.#followers()) {
      if (isBlocked(id)) this.#withheld.get(id)?.push(key);
      else this.#withheld.set(id, []);
    }
    for (const id of running.filter((each) => !isBlocked(each)))
      await until(`${id} has ${key} after\n${this.#story()}`, () => has(id, key), 60_000);
    for (const id of running.filter(isBlocked))
      for (const withheld of this.#withheld.get(id) ?? [])
        expect(await has(id, withheld), `${id} has ${withheld} after\n${this.#story()}`).toBe(false);
    await this.#checkDrawnDelays(client, urlOf(this.#leader), { version, shown });
  }

  /** The leader's trace has the delay that the write has really got. A database has one constant for each follower instead. */
  async #checkDrawnDelays(client: KvClient, url: string, { version, shown }: { version: string; shown: NetworkResponse }): Promise<void> {
    const traced = this.#isDatabase ? null : (await client.trace(url, '0.0')).find((item) => item.version === version);
    for (const id of this.#followers()) {
      const [min, max = min] = this.#node(id).delay.split('-').map(Number) as [number, number?];
      const delayMs = this.#isDatabase ? Number(shown.nodes[id]?.delay) : traced?.followers[id]?.delay_ms;
      expect(delayMs, this.#story()).toBeGreaterThanOrEqual(min);
      expect(delayMs, this.#story()).toBeLessThanOrEqual(max);
    }
  }

  async #type(line: string, exitCodes: readonly number[] = [0]): Promise<void> {
    this.typed.push(line);
    const { exitCode, stderr } = await runHere(this.#home, line.split(' '));
    expect(exitCodes, `${this.#story()}\n${stderr}`).toContain(exitCode);
  }

  #story(): string {
    return this.typed.map((line) => `kvctl ${line}`).join('\n');
  }

  #markRunning(): void {
    for (const id of IDS) this.#node(id).process = 'running';
  }

  #isCut(follower: string): boolean {
    return this.#cuts.has(pairOf(this.#leader, follower));
  }

  #followers(): string[] {
    return IDS.filter((id) => id !== this.#leader);
  }

  #node(id: string): AskedNode {
    return this.#nodes[id] as AskedNode;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#prng.int(items.length)] as T;
  }
}

function pairOf(a: string, b: string): string {
  return [a, b].sort().join(' ');
}
