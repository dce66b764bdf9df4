/** Starts a submission again with another write quorum and other delays, and finds out which ones its leader takes. */
import { type PollOptions, pollFor } from '../../../../io/wait.ts';
import { ok, type Result } from '../../../../lib/result.ts';
import type { Ms } from '../../../../lib/units.ts';
import { Api, type Reply, shows } from '../api/client.ts';
import { assignments } from '../api/exchange.ts';
import { convert, type DelaySettings, type Variables, withBounds } from '../compose/settings.ts';
import type { Unit } from '../compose/variable-names.ts';
import { failedStart } from '../grading-error.ts';
import type { LabNode, LabServers } from '../servers.ts';
import type { Submission } from './submission.ts';

/** What has to be known of a submission. */
export type Restartable = Pick<Submission, 'leader' | 'control' | 'settings' | 'restart'> & Partial<Pick<Submission, 'failureOutput'>>;

/** Timers may be early by this many ms. */
const TIMER_MS = 10;
/**
 * Number of writes at the same time, one after the other: all must take some time for that
 * to be their delay. The first ones are slow at each of a server's processes.
 */
const UNIT_WRITES = [1, 5, 5];
/** The delay by which `takesDelays` sees an effect, in ms: longer than a write takes on a busy machine, and shorter than usual timeouts. */
const TRIED_DELAY_MS = 500;
const SHOWN_MS = 2_000;
export const WRITE_MS = 10_000;
/** How long after a start a leader may fail writes, and how long if it says that it is not ready, in ms. */
const CONNECT_MS = 5_000;
const READY_MS = 20_000;
const PAUSE_MS = 100;
/** A key with a value at every leader that was started here. */
export const START_KEY = 'checkstart';

/**
 * Remembers which values the leader refused. The two bounds of a delay always differ, because a function like `randomInt(500, 500)` throws.
 */
export class LeaderStarter {
  /** In sentences for people. */
  readonly refusals: string[] = [];
  readonly #submission: Restartable;
  readonly #followers: readonly LabNode[];
  /** null if the leader has no variable for its quorum. */
  readonly #quorumName: string | null;
  readonly #api: Api;
  readonly #signal: AbortSignal;
  readonly #refusedQuorums = new Set<number>();
  #delays: Variables = {};
  /** The quorum with which the leader runs, with these delays; null if it does not, or not by them. */
  #inForce: number | null = null;

  constructor(
    submission: Restartable,
    { followers, mapping }: Pick<LabServers, 'followers' | 'mapping'>,
    quorumName: string | null,
    signal: AbortSignal,
  ) {
    this.#submission = submission;
    this.#followers = followers;
    this.#quorumName = quorumName;
    this.#api = new Api({ mapping, timeoutMs: WRITE_MS }, signal);
    this.#signal = signal;
  }

  /** Returns the unit of the delays, which writes with delays from 1 to 2 tell; null if they do not. */
  async measureUnit(settings: DelaySettings): Promise<Unit | null> {
    const isSecond = await this.#holdsWrites(withBounds(settings, 1, 2), 1_000);
    if (isSecond === null) return null;
    return isSecond ? 's' : 'ms';
  }

  /** Returns true if writes take as long as these variables say in this unit, and less if they say almost nothing. */
  async takesDelays(settings: DelaySettings, unit: Unit): Promise<boolean> {
    // A program may take only whole seconds.
    const [longMs, shortMs, widthMs] = unit === 's' ? [1_000, 0, 1_000] : [TRIED_DELAY_MS, 1, 1];
    const from = (ms: Ms): Variables => withBounds({ ...settings, unit }, convert(ms, 'ms', unit), convert(ms + widthMs, 'ms', unit));
    if ((await this.#holdsWrites(from(longMs), longMs)) !== true) return false;
    return (await this.#holdsWrites(from(shortMs), longMs)) === false;
  }

  /** Returns true if all writes take this long with these delays; null if the leader does not start with them, or its writes fail. */
  async #holdsWrites(delays: Variables, ms: Ms): Promise<boolean | null> {
    if ((await this.firstAccepted([delays])) === null) return null;
    const leastMs = ms - TIMER_MS;
    for (const [round, count] of UNIT_WRITES.entries()) {
      const took = await Promise.all(Array.from({ length: count }, (_, index) => this.#writeMs(`checkunit${round}n${index}`, leastMs)));
      const successful = took.filter((each) => each !== null);
      if (successful.length === 0) return null;
      if (Math.min(...successful) < leastMs) return false;
    }
    return true;
  }

  /**
   * Sets the first of these delays that the leader takes at any quorum, and returns which one
   * that is; null if it takes none. The least quorum that it takes is in force then.
   */
  async firstAccepted(choices: readonly Variables[]): Promise<number | null> {
    for (const [index, delays] of choices.entries()) {
      this.#delays = delays;
      const tried: number[] = [];
      for (const quorum of this.#quorumsFrom(1)) {
        const started = await this.#start(quorum);
        if (started.ok) {
          // What it refused before it took this one was refused for its quorum.
          for (const each of tried) this.#refuse(each);
          return index;
        }
        tried.push(quorum);
      }
      const asked = assignments(delays);
      if (asked.length > 0) this.#note(`It does not start with ${asked.join(' and ')}, which kvctl had set.`);
    }
    return null;
  }

  /** Starts the leader with exactly this quorum. */
  async startWith(quorum: number): Promise<Result<null>> {
    return quorum === this.#inForce ? ok(null) : this.#start(quorum);
  }

  /** Starts the leader with exactly these delays and this quorum. Later starts keep the delays. */
  setDelays(delays: Variables, quorum: number): Promise<Result<null>> {
    this.#delays = delays;
    return this.#start(quorum);
  }

  /** Starts the leader with this quorum, or with the next one that it takes, and returns that. */
  async setQuorum(wanted: number): Promise<number> {
    let message = '';
    for (const quorum of this.#quorumsFrom(wanted)) {
      if (quorum === this.#inForce) return quorum;
      const started = await this.#start(quorum);
      if (started.ok) return quorum;
      message = started.message;
      this.#refuse(quorum);
    }
    const set = assignments({ ...this.#variablesFor(wanted), ...this.#delays });
    throw failedStart('program', `${message}\nkvctl had set ${set.join(', ')}`, this.#submission.failureOutput);
  }

  /** Starts the leader with the values of its own file. */
  async asHandedIn(): Promise<void> {
    const started = await this.#submission.restart({}, {});
    if (!started.ok) throw failedStart('program', started.message, this.#submission.failureOutput);
    this.#inForce = null;
    await this.#awaitReplication();
  }

  /** Starts all nodes again with the values that are in force. */
  async startAgain(): Promise<void> {
    const quorum = this.#inForce;
    this.#inForce = null;
    await (quorum === null ? this.asHandedIn() : this.setQuorum(quorum));
  }

  /** Returns the quorums to try: this one and greater ones, then smaller ones. */
  #quorumsFrom(wanted: number): number[] {
    const all = this.#followers.map((_, index) => index + 1).filter((quorum) => !this.#refusedQuorums.has(quorum));
    return [...all.filter((quorum) => quorum >= wanted), ...all.filter((quorum) => quorum < wanted).reverse()];
  }

  #refuse(quorum: number): void {
    this.#refusedQuorums.add(quorum);
    this.#note(`It does not start with ${this.#quorumName}=${quorum}, which kvctl had set.`);
  }

  #variablesFor(quorum: number): Variables {
    return this.#quorumName === null ? {} : { [this.#quorumName]: `${quorum}` };
  }

  #note(refusal: string): void {
    if (!this.refusals.includes(refusal)) this.refusals.push(refusal);
  }

  /** Returns how long a write took until it was answered and the first follower showed it, if that is below `enoughMs`; null if it failed. */
  async #writeMs(key: string, enoughMs: Ms): Promise<Ms | null> {
    const { leader } = this.#submission;
    const { outcome, sentMs, endMs } = await this.#api.write(leader, key, key);
    if (outcome !== 'success') return null;
    if (endMs - sentMs >= enoughMs) return endMs - sentMs;
    // A leader that does not wait for its followers answers at once, whatever their delays.
    const pollOptions = { withinMs: SHOWN_MS, everyMs: PAUSE_MS / 10, signal: this.#signal };
    const arrivals = this.#followers.map(async (peer) => {
      const reading = await this.#api.readUntil(peer, key, (each) => shows(each, key), pollOptions);
      return shows(reading, key) ? reading.endMs - sentMs : Infinity;
    });
    const first = Math.min(...(await Promise.all(arrivals)));
    return Number.isFinite(first) ? Math.max(first, endMs - sentMs) : endMs - sentMs;
  }

  async #start(quorum: number): Promise<Result<null>> {
    this.#inForce = null;
    const started = await this.#submission.restart(this.#variablesFor(quorum), this.#delays);
    if (!started.ok) return started;
    await this.#awaitReplication();
    this.#inForce = quorum;
    return started;
  }

  /** Gives nodes that respond the time to find each other. If they do not, the measurements show that. */
  async #awaitReplication(): Promise<void> {
    const within = (withinMs: Ms): PollOptions => ({ withinMs, everyMs: PAUSE_MS, signal: this.#signal });
    const write = (): Promise<Reply> => this.#api.writeOnceReady(this.#submission.leader, START_KEY, START_KEY, within(READY_MS));
    const reply = await pollFor(write, ({ outcome }) => outcome === 'success', within(CONNECT_MS));
    if (reply.outcome !== 'success') return;
    await Promise.all(
      this.#followers.map((peer) => this.#api.readUntil(peer, START_KEY, (each) => shows(each, START_KEY), within(SHOWN_MS))),
    );
  }
}
