/**
 * The servers that are being checked, with what every check needs: their API, fresh keys and values, and waiting with a time limit.
 *
 * Invariant: every wait ends, by success, by its time limit or by the abort signal. The nodes that were stopped are remembered, so
 * that they can be started again.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { type PollOptions, pollFor, until } from '../../io/wait.ts';
import { Api, type Reading, type Reply, shows } from '../../labs/api/client.ts';
import type { ExchangeSettings } from '../../labs/api/exchange.ts';
import { FIRST_PACE, type GradingPace } from '../../labs/polling-intervals.ts';
import type { LabNode, NodeControl } from '../../labs/servers.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { GradedServers } from './graded-servers.ts';

/** A key for which a node shows something else than expected. */
export interface Mismatch {
  readonly peer: LabNode;
  readonly key: string;
  readonly reading: Reading;
}

/** What every node should show, by key; null for a key that should have no value. */
export type Expected = ReadonlyMap<string, unknown>;

/** How many keys are read from one node at the same time. */
const READS_AT_ONCE = 8;
const FIRST_PAUSE_MS = 20;
const LAST_PAUSE_MS = 500;
const WRITES_AT_ONCE = 4;
/** How long a node may take to go down after it was stopped, and to answer after it was started, in ms. */
const DOWN_MS = 20_000;
const UP_MS = 60_000;

export class SystemUnderTest {
  readonly target: GradedServers;
  readonly api: Api;
  readonly control: NodeControl | null;
  readonly signal: AbortSignal;
  /** The beginning of the run, from which the times in the evidence count. */
  readonly originMs: Ms = performance.now();
  /** How often to poll and how long to wait; the probe replaces this default. */
  pace: GradingPace = FIRST_PACE;
  /** The write quorum in force; null if it is not known. */
  quorum: number | null;
  /** The quorums with which this run has started the leader. */
  readonly quorumsSet = new Set<number>();
  /** Names of the nodes that this run has stopped at some time. */
  readonly stopped = new Set<string>();
  /** The nodes that were stopped here and have not been started again. */
  #down: readonly LabNode[] = [];
  /** What was in force from which time on, the latest last. */
  readonly #settings: (ExchangeSettings & { readonly sinceMs: Ms })[] = [];
  /** Called with what the current check is doing, for people. */
  onDetail: (text: string) => void = () => {};
  readonly #tag = randomBytes(4).toString('hex');
  #serial = 0;

  constructor(target: GradedServers, control: NodeControl | null, signal: AbortSignal) {
    this.target = target;
    this.api = new Api(target, signal);
    this.control = control;
    this.signal = signal;
    this.quorum = this.canSetQuorum ? null : target.quorum;
  }

  get leader(): LabNode {
    return this.target.leader;
  }

  get followers(): readonly LabNode[] {
    return this.target.followers;
  }

  get peers(): readonly LabNode[] {
    return [this.leader, ...this.followers];
  }

  get canSetQuorum(): boolean {
    return this.control?.setQuorum !== undefined;
  }

  /** This tells the user which delays would be long enough to tell the followers apart. */
  get advice(): string {
    if (this.canSetQuorum && this.target.delay !== null)
      return 'Either the servers do not use the delays that were set, or this machine is too busy.';
    const { visibleMs, longestMs } = this.pace;
    // If the present delays should have been enough, about twice these are.
    const ms = longestMs < 0.8 * visibleMs ? visibleMs : 100 * Math.ceil((2 * longestMs) / 100);
    return `Start the servers with delays of 0 to ${ms} ms to see it.`;
  }

  /** This tells the user how to say the write quorum. */
  get quorumAdvice(): string {
    return this.target.hasFile === true
      ? 'No variable for it was found in the Compose file or the sources: ' +
          "add the one that the program reads to the leader's `environment`, like WRITE_QUORUM: 3."
      : 'Say it with --quorum.';
  }

  /** True if the delays that this run asked for may not be in force, because it guessed their variables. */
  get isDelayGuessed(): boolean {
    const { variables = [], guessed = [] } = this.target;
    return variables.slice(1).some((name) => guessed.includes(name));
  }

  /** Returns what this run had set and stopped at that time. */
  settingsAt(ms: Ms): ExchangeSettings {
    const { environment = {}, stopped = [] } = this.#settings.findLast(({ sinceMs }) => sinceMs <= ms) ?? {};
    return { environment, stopped };
  }

  #noteSettings(): void {
    const [variable] = this.target.variables ?? [];
    const isSet = variable !== undefined && this.quorumsSet.size > 0;
    const environment = isSet ? { [variable]: `${this.quorum}`, ...this.target.delayValues } : {};
    const stopped = [...new Set(this.#down.map(({ name, container }) => container ?? name))];
    this.#settings.push({ environment, stopped, sinceMs: performance.now() });
  }

  /** Returns a key that no run has used before, because servers keep the data of earlier runs. Some accept only letters and digits. */
  key(label: string): string {
    this.#serial += 1;
    return `check${this.#tag}${label}${this.#serial}`;
  }

  keys(label: string, count: number): string[] {
    return Array.from({ length: count }, () => this.key(label));
  }

  /** Returns a value that was never written before. It is a string, as in the labs. */
  value(): string {
    this.#serial += 1;
    return `value${this.#tag}n${this.#serial}`;
  }

  /**
   * Restarts the leader with this write quorum, unless it has it already or its quorum cannot be set. A leader that refuses it
   * gets the nearest one that it takes.
   */
  async useQuorum(quorum: number): Promise<void> {
    if (this.control?.setQuorum === undefined || this.quorum === quorum) return;
    this.onDetail(`starting the leader with a write quorum of ${quorum}`);
    this.quorum = await this.control.setQuorum(quorum);
    this.quorumsSet.add(this.quorum);
    this.#noteSettings();
  }

  async pause(ms: Ms): Promise<void> {
    await delay(ms, undefined, { signal: this.signal });
  }

  /** Waits until all messages that are under way have arrived. A comparison before that could succeed by chance. */
  async letArrive(): Promise<void> {
    this.onDetail('waiting for what is still under way');
    await this.pause(this.pace.watchMs);
  }

  /** How servers are asked until they show something, for at most `withinMs`. */
  pollOptions(withinMs: Ms): PollOptions {
    return { withinMs, everyMs: FIRST_PAUSE_MS, slowingToMs: LAST_PAUSE_MS, signal: this.signal };
  }

  /** Waits until every node shows what is expected. Returns what still differs after `boundMs`. */
  async mismatches(expected: Expected, peers: readonly LabNode[], boundMs: Ms): Promise<Mismatch[]> {
    let pending: readonly Omit<Mismatch, 'reading'>[] = peers.flatMap((peer) => [...expected.keys()].map((key) => ({ peer, key })));
    const differing = async () => {
      const readings = await this.readAll(pending);
      const left = readings.filter(({ key, reading }) => !shows(reading, expected.get(key)));
      pending = left;
      return left;
    };
    return pollFor(differing, (left) => left.length === 0, this.pollOptions(boundMs));
  }

  /** Reads the keys from all nodes at the same time, a few keys at once from each. */
  async readAll(
    wanted: readonly { readonly peer: LabNode; readonly key: string }[],
  ): Promise<{ peer: LabNode; key: string; reading: Reading }[]> {
    const byPeer = Map.groupBy(wanted, ({ peer }) => peer.name);
    const results = await Promise.all(
      [...byPeer.values()].map((items) =>
        mapConcurrently(items, READS_AT_ONCE, async ({ peer, key }) => ({ peer, key, reading: await this.api.read(peer, key) })),
      ),
    );
    return results.flat();
  }

  /** Writes the keys at the leader. `written` has the values that were answered with success. */
  async writeAll(keys: readonly string[]): Promise<{ readonly written: Expected; readonly replies: readonly Reply[] }> {
    const written = new Map<string, unknown>();
    const replies = await mapConcurrently(keys, WRITES_AT_ONCE, async (key) => {
      const value = this.value();
      const reply = await this.api.write(this.leader, key, value);
      if (reply.outcome === 'success') written.set(key, value);
      return reply;
    });
    return { written, replies };
  }

  /** Waits until the node answers or, with `isUp` false, no longer answers. Returns false if that did not happen in time. */
  async answers(peer: LabNode, isUp: boolean, boundMs: Ms): Promise<boolean> {
    const isSo = async () => ((await this.api.read(peer, this.key('ping'))).status !== null) === isUp;
    return (await until(isSo, this.pollOptions(boundMs))) !== null;
  }

  /** Stops nodes and waits until they are down. The caller must call `startStopped` in the end, also after an error. */
  async stop(peers: readonly LabNode[]): Promise<void> {
    if (peers.length === 0) return;
    this.onDetail(`stopping ${peers.map(({ name }) => name).join(', ')}`);
    this.#down = [...this.#down, ...peers];
    for (const { name } of peers) this.stopped.add(name);
    await this.control?.stop(peers);
    await this.#expectAnswers(peers, false, DOWN_MS);
    this.#noteSettings();
  }

  async start(): Promise<void> {
    const peers = this.#down;
    this.onDetail(`starting ${peers.map(({ name }) => name).join(', ')}`);
    await this.startStopped();
    await this.#expectAnswers(peers, true, UP_MS);
  }

  /** Starts the stopped nodes, the leader last, because some leaders look for their followers when they start. */
  async startStopped(): Promise<void> {
    const followers = this.#down.filter((peer) => peer !== this.leader);
    if (followers.length > 0) await this.control?.start(followers);
    if (followers.length < this.#down.length) await this.control?.start([this.leader]);
    if (this.#down.length === 0) return;
    this.#down = [];
    this.#noteSettings();
  }

  /**
   * Starts nodes that ended by themselves. The others are restarted with them, because a leader that has lost its data may count from one
   * again, which would look like another mistake. Returns false if that is not possible.
   */
  async revive(dead: readonly LabNode[]): Promise<boolean> {
    const { control } = this;
    if (control === null) return false;
    const before = new Set(this.stopped);
    const alive = this.peers.filter((peer) => !dead.includes(peer));
    const isWith = (peer: LabNode) => alive.some(({ name, container }) => name === peer.name || (container ?? name) === peer.container);
    try {
      await this.stop(this.peers.filter(isWith));
      this.#down = this.peers;
      await this.start();
      return true;
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      return false;
    } finally {
      await Promise.allSettled(this.#down.map((peer) => control.start([peer])));
      this.#down = [];
      // A node that ends by itself later on is to blame for it anyway.
      for (const { name } of this.peers) if (!before.has(name)) this.stopped.delete(name);
    }
  }

  async #expectAnswers(peers: readonly LabNode[], isUp: boolean, boundMs: Ms): Promise<void> {
    const [wanted, got] = isUp ? ['to answer', 'nothing'] : ['to be down', 'an answer'];
    for (const peer of peers)
      if (!(await this.answers(peer, isUp, boundMs)))
        throw new KvctlError('node_failed', `expected ${peer.name} ${wanted} at ${peer.url} within ${boundMs / 1000} s, got ${got}`);
  }
}

/** Runs `work` on all items, at most `concurrency` at the same time. Returns the results in the order of the items. */
export async function mapConcurrently<T, R>(items: readonly T[], concurrency: number, work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = new Array<R>(items.length);
  let next = 0;
  const worker = async () => {
    while (next < items.length) {
      const index = next;
      next += 1;
      results[index] = await work(items[index] as T);
    }
  };
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, worker));
  return results;
}
