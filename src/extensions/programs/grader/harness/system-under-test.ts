/**
 * The servers that are being checked, with what every check needs: their API, fresh keys and values, and waiting with a time limit.
 *
 * Invariant: every wait ends, by success, by its time limit or by the abort signal. The nodes that were stopped are remembered, so
 * that they can be started again.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { type PollOptions, pollFor, until } from '../../../../io/wait.ts';
import { quantileOf } from '../../../../lib/distribution.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import { Api, type LabRead, type Reply, shows } from '../../labs/api/client.ts';
import { assignments, type ExchangeSettings } from '../../labs/api/exchange.ts';
import { askFor } from '../../labs/api/mapping-file.ts';
import { FIRST_PACE, type GradingPace } from '../../labs/polling-intervals.ts';
import type { LabNode, NodeControl } from '../../labs/servers.ts';
import type { GradedServers } from './graded-servers.ts';

/** A key for which a node shows something else than expected. */
export interface Mismatch {
  readonly peer: LabNode;
  readonly key: string;
  readonly reading: LabRead;
}

/** What every node should show, by key; null for a key that should have no value. */
export type Expected = ReadonlyMap<string, unknown>;

/** How many keys are read from one node at the same time. */
const READS_AT_ONCE = 8;
const MIN_POLL_INTERVAL_MS = 20;
const MAX_POLL_INTERVAL_MS = 500;
const WRITES_AT_ONCE = 4;
/** How long a node may take to go down after it was stopped, and to answer after it was started, in ms. */
const STOP_TIMEOUT_MS = 20_000;
const START_TIMEOUT_MS = 60_000;
/** The first writes nearly always show such a delay if the servers have those of the assignment, 0 to 1000 ms. */
const LONG_DELAY_MS = 800;

export class SystemUnderTest {
  readonly target: GradedServers;
  readonly api: Api;
  readonly control: NodeControl | null;
  readonly signal: AbortSignal;
  /** The beginning of the run, from which the times in the evidence count. */
  readonly originMs: Ms = performance.now();
  /** How often to poll and how long to wait; calibrate.ts replaces this default after timing the first writes. */
  pace: GradingPace = FIRST_PACE;
  /** The write quorum in force; null if it is not known. */
  quorum: number | null;
  /** The quorums with which this run has started the leader. */
  readonly quorumsSet = new Set<number>();
  /** Names of the nodes that this run has stopped at some time, also if they run again. */
  readonly everStopped = new Set<string>();
  /** The nodes that were stopped here and have not been started again. */
  #currentlyStopped: readonly LabNode[] = [];
  /** What was in force from which time on, the latest last. */
  readonly #settingsHistory: (ExchangeSettings & { readonly sinceMs: Ms })[] = [];
  /** Called with what the current check is doing, for people. */
  onDetail: (text: string) => void = () => {};
  readonly #runId = randomBytes(4).toString('hex');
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

  /** True if the measured delays are so long that longer ones would show no more. */
  get hasLongDelays(): boolean {
    const { delay } = this.target;
    // A busy machine makes short delays look long.
    const longestMs = Math.min(this.pace.longestMs, delay === null ? Infinity : quantileOf(delay, 0.999));
    return longestMs >= Math.max(LONG_DELAY_MS, 2 * this.pace.visibleMs);
  }

  /** A sentence for the user about the delays that would be long enough to distinguish the followers. */
  get delayAdvice(): string {
    if (this.hasLongDelays) return 'The delays are long enough. If this machine is busy, check again when it is idle.';
    if (this.canSetQuorum && this.target.delay !== null)
      return 'Either the servers do not use the delays that were set, or this machine is too busy.';
    // `visibleMs` is the delay that is needed to tell the followers apart; `longestMs` is the longest that was measured.
    const { visibleMs, longestMs } = this.pace;
    // If the current delays are already close to the computed minimum, suggest twice as much, rounded up to 100 ms.
    const ms = longestMs < 0.8 * visibleMs ? visibleMs : 100 * Math.ceil((2 * longestMs) / 100);
    return `Start the servers with delays of 0 to ${ms} ms to see it.`;
  }

  /** A sentence for the user on how to specify the write quorum. */
  get quorumAdvice(): string {
    return this.target.unconfirmed?.quorum ?? (this.target.hasComposeFile === true ? askFor('quorum') : 'Say it with --quorum.');
  }

  /** True if the delays that this run asked for may not be in force, because it guessed their variables. */
  get isDelayGuessed(): boolean {
    const { variables = [], guessed = [] } = this.target;
    const [_quorumVariable, ...delayVariables] = variables;
    return delayVariables.some((name) => guessed.includes(name));
  }

  /** Returns what this run had set and stopped at that time. */
  settingsAt(ms: Ms): ExchangeSettings {
    const { environment = {}, stopped = [] } = this.#settingsHistory.findLast(({ sinceMs }) => sinceMs <= ms) ?? {};
    return { environment, stopped };
  }

  #recordSettings(delayValues = this.target.delayValues): void {
    const [quorumVariable] = this.target.variables ?? [];
    const isSet = quorumVariable !== undefined && this.quorumsSet.size > 0;
    const environment = isSet ? { [quorumVariable]: `${this.quorum}`, ...delayValues } : {};
    const stopped = [...new Set(this.#currentlyStopped.map(({ name, container }) => container ?? name))];
    this.#settingsHistory.push({ environment, stopped, sinceMs: performance.now() });
  }

  /** Returns a key that no run has used before, because servers keep the data of earlier runs. Some accept only letters and digits. */
  newKey(label: string): string {
    this.#serial += 1;
    return `check${this.#runId}${label}${this.#serial}`;
  }

  newKeys(label: string, count: number): string[] {
    return Array.from({ length: count }, () => this.newKey(label));
  }

  /** Returns a value that was never written before. It is a string, as in the labs. */
  newValue(): string {
    this.#serial += 1;
    return `value${this.#runId}n${this.#serial}`;
  }

  /**
   * Restarts all nodes with this write quorum, unless it is in force or cannot be set. Earlier writes are gone then. A leader that
   * refuses it gets the nearest one that it takes.
   */
  async useQuorum(quorum: number): Promise<void> {
    if (this.control?.setQuorum === undefined || this.quorum === quorum) return;
    this.onDetail(`starting the servers with a write quorum of ${quorum}`);
    this.quorum = await this.control.setQuorum(quorum);
    this.quorumsSet.add(this.quorum);
    this.#recordSettings();
  }

  /**
   * Restarts all nodes with these delays for the duration of `work`, and then with the usual delays. Returns null if they
   * do not start with them.
   */
  async withDelays<T>(values: Readonly<Record<string, string>>, work: () => Promise<T>): Promise<T | null> {
    const setDelays = this.control?.setDelays;
    const { quorum } = this;
    if (setDelays === undefined || quorum === null) return null;
    this.onDetail(`starting the servers with ${assignments(values).join(' ')}`);
    const restore = async (): Promise<void> => {
      const restored = await setDelays(this.target.delayValues ?? {}, quorum);
      if (!restored.ok) throw new KvctlError('node_failed', restored.message);
      this.#recordSettings();
    };
    try {
      const started = await setDelays(values, quorum);
      this.#recordSettings(values);
      return started.ok ? await work() : null;
    } finally {
      if (!this.signal.aborted) await restore();
    }
  }

  async pause(ms: Ms): Promise<void> {
    await delay(ms, undefined, { signal: this.signal });
  }

  /** Waits until all messages that are under way have arrived. A comparison before that could succeed by chance. */
  async waitForMessagesInFlight(): Promise<void> {
    this.onDetail('waiting for what is still under way');
    await this.pause(this.pace.watchMs);
  }

  /** How servers are asked until they show something, for at most `withinMs`. */
  pollOptions(withinMs: Ms): PollOptions {
    return { withinMs, everyMs: MIN_POLL_INTERVAL_MS, slowingToMs: MAX_POLL_INTERVAL_MS, signal: this.signal };
  }

  /** Waits until every node shows what is expected. Returns what still differs after `timeoutMs`. */
  async pollForMismatches(expected: Expected, peers: readonly LabNode[], timeoutMs: Ms): Promise<Mismatch[]> {
    let pending: readonly Omit<Mismatch, 'reading'>[] = peers.flatMap((peer) => [...expected.keys()].map((key) => ({ peer, key })));
    const differing = async () => {
      const readings = await this.readAll(pending);
      const left = readings.filter(({ key, reading }) => !shows(reading, expected.get(key)));
      pending = left;
      return left;
    };
    return pollFor(differing, (left) => left.length === 0, this.pollOptions(timeoutMs));
  }

  /** Reads the keys from all nodes at the same time, a few keys at once from each. */
  async readAll(
    wanted: readonly { readonly peer: LabNode; readonly key: string }[],
  ): Promise<{ peer: LabNode; key: string; reading: LabRead }[]> {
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
      const value = this.newValue();
      const reply = await this.api.write(this.leader, key, value);
      if (reply.outcome === 'success') written.set(key, value);
      return reply;
    });
    return { written, replies };
  }

  /** Waits until the node answers or, with `isUp` false, no longer answers. Returns false if that did not happen in time. */
  async waitForLiveness(peer: LabNode, isUp: boolean, timeoutMs: Ms): Promise<boolean> {
    const hasExpectedState = async () => ((await this.api.read(peer, this.newKey('ping'))).status !== null) === isUp;
    return (await until(hasExpectedState, this.pollOptions(timeoutMs))) !== null;
  }

  /** Stops nodes and waits until they are down. The caller must call `startStopped` in the end, also after an error. */
  async stop(peers: readonly LabNode[]): Promise<void> {
    if (peers.length === 0) return;
    this.onDetail(`stopping ${peers.map(({ name }) => name).join(', ')}`);
    this.#currentlyStopped = [...this.#currentlyStopped, ...peers];
    for (const { name } of peers) this.everStopped.add(name);
    await this.control?.stop(peers);
    await this.#requireLiveness(peers, false, STOP_TIMEOUT_MS);
    this.#recordSettings();
  }

  /** Calls `startStopped`, and waits until those nodes respond. */
  async startStoppedAndWait(): Promise<void> {
    const peers = this.#currentlyStopped;
    this.onDetail(`starting ${peers.map(({ name }) => name).join(', ')}`);
    await this.startStopped();
    await this.#requireLiveness(peers, true, START_TIMEOUT_MS);
  }

  /** Starts the stopped nodes without polling them. The leader is last, because some leaders look for their followers when they start. */
  async startStopped(): Promise<void> {
    const followers = this.#currentlyStopped.filter((peer) => peer !== this.leader);
    if (followers.length > 0) await this.control?.start(followers);
    if (followers.length < this.#currentlyStopped.length) await this.control?.start([this.leader]);
    if (this.#currentlyStopped.length === 0) return;
    this.#currentlyStopped = [];
    this.#recordSettings();
  }

  /**
   * Restarts nodes that crashed. All other nodes are restarted too, because a leader that has lost its data may number its writes from
   * one again, and running followers would ignore them, which would look like another bug. Returns false if the restart is not possible.
   */
  async revive(dead: readonly LabNode[]): Promise<boolean> {
    const { control } = this;
    if (control === null) return false;
    const stoppedBefore = new Set(this.everStopped);
    const alive = this.peers.filter((peer) => !dead.includes(peer));
    const isInLiveContainer = (peer: LabNode) =>
      alive.some(({ name, container }) => name === peer.name || (container ?? name) === peer.container);
    try {
      await this.stop(this.peers.filter(isInLiveContainer));
      this.#currentlyStopped = this.peers;
      await this.startStoppedAndWait();
      return true;
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      return false;
    } finally {
      await Promise.allSettled(this.#currentlyStopped.map((peer) => control.start([peer])));
      this.#currentlyStopped = [];
      // This restart does not count as a stop by a check, so that a later crash is still attributed to the node.
      for (const { name } of this.peers) if (!stoppedBefore.has(name)) this.everStopped.delete(name);
    }
  }

  async #requireLiveness(peers: readonly LabNode[], isUp: boolean, timeoutMs: Ms): Promise<void> {
    const [wanted, got] = isUp ? ['to answer', 'nothing'] : ['to be down', 'an answer'];
    for (const peer of peers)
      if (!(await this.waitForLiveness(peer, isUp, timeoutMs)))
        throw new KvctlError('node_failed', `expected ${peer.name} ${wanted} at ${peer.url} within ${timeoutMs / 1000} s, got ${got}`);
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
