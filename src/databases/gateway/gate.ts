/**
 * Decides when the primary takes writes, and which clients and replicas may connect to it.
 *
 * Invariants:
 * - A primary opens after each of its starts, and only if no replica that responds has records that it lacks.
 * - Such a replica never connects to the primary, which would overwrite its data or count its acknowledgements.
 */
import * as z from 'zod/mini';
import { findProcess } from '../../io/process.ts';
import { until } from '../../io/wait.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import { type Engine, type PrimaryControl, type Standing, tryWithin, within } from '../engine.ts';
import { RecordFile } from '../record-file.ts';
import { pidIn } from './owners.ts';

export interface GateOptions {
  readonly engine: Engine;
  /** The ids of all nodes, n1 first. */
  readonly ids: readonly string[];
  readonly stateFile: string;
  /** The directory of the files that outlive the gateway. */
  readonly dataRoot: string;
  /** Makes the primary take writes. */
  readonly lead: () => Promise<void>;
}

/** How long a replica may take to compare its log. */
const COMPARE_MS: Ms = 2_000;
/** How long a primary that has started waits for replicas that are starting, too. */
const REPLICAS_MS: Ms = 20_000;
/** How long a connection waits for a decision. After a refusal, some replicas try again only a second later. */
const HOLD_MS: Ms = 1_000;
const POLL_MS: Ms = 5;

export class Gate {
  /** During a promotion the primary is closed. Replicas are `attached` to the source, or `detached`: then none may connect. */
  promotion: 'attached' | 'detached' | null = null;
  /** Why the last attempt to open the primary failed; null if it did not. */
  whyClosed: string | null = null;
  readonly #options: GateOptions;
  /** The incarnation of the primary that was last seen, and since when. */
  #primary: { readonly incarnation: string; readonly seenAt: Ms; isOpen: boolean; attempt: Promise<void> | null } | null = null;
  /** How the logs of the replicas relate to that of the primary. One that is ahead stays so while it does not respond. */
  readonly #standings = new Map<number, Standing>();
  /** The comparisons with this incarnation of the primary that are under way. */
  #comparisons = new Map<number, Promise<Standing | null>>();
  /** The replicas that were found ahead of a primary that was open. */
  readonly #diverged: RecordFile<number[]>;
  /** The replicas that have asked for the primary's log since its start, so they have read their own. */
  readonly #asking = new Set<number>();
  /** `seenAt` of the last outdated primary that was fenced. */
  #fencedAt: Ms | null = null;

  constructor(options: GateOptions) {
    this.#options = options;
    this.#diverged = new RecordFile(options.dataRoot, 'diverged.json', z.array(z.number()), []);
  }

  /** As of the last `check`. */
  get isOpen(): boolean {
    return this.promotion === null && this.#primary?.isOpen === true;
  }

  /** The replicas that have records which the primary lacks. */
  get ahead(): number[] {
    return [...this.#standings].flatMap(([node, standing]) => (standing === 'ahead' ? node : [])).sort((a, b) => a - b);
  }

  /** The same, if the primary has taken writes since, so that no log has all of them. */
  get diverged(): number[] {
    return this.ahead.filter((node) => this.#diverged.value.includes(node));
  }

  /** True if the primary stays closed because it has lost a part of its log. */
  get isOutdated(): boolean {
    return this.promotion === null && !this.isOpen && this.ahead.length > this.diverged.length;
  }

  /** Tries to open a primary that is closed or has started again. Returns `isOpen`, and rejects if the primary does not respond. */
  async check(): Promise<boolean> {
    if (this.promotion !== null) return false;
    const { engine } = this.#options;
    const node = engine.primary;
    const incarnation = (await engine.control?.incarnationOf(node)) ?? '';
    if (this.promotion !== null || node !== engine.primary) return this.isOpen;
    if (this.#primary?.incarnation !== incarnation) {
      this.#primary = { incarnation, seenAt: performance.now(), isOpen: false, attempt: null };
      this.#asking.clear();
      this.#comparisons = new Map();
      for (const [replica, standing] of this.#standings) if (standing !== 'ahead') this.#standings.delete(replica);
    }
    const primary = this.#primary;
    if (primary.isOpen) return true;
    primary.attempt ??= this.#open(() => this.#primary === primary && this.promotion === null, primary.seenAt)
      .then(
        () => {
          primary.isOpen = true;
          this.whyClosed = null;
        },
        (error: Error) => {
          if (this.#primary === primary) this.whyClosed = error.message;
        },
      )
      .finally(() => {
        primary.attempt = null;
      });
    await primary.attempt;
    return this.isOpen;
  }

  async #open(isCurrent: () => boolean, seenAt: Ms): Promise<void> {
    const { engine, ids, stateFile, lead } = this.#options;
    const replicas = engine.control === null ? [] : [...ids.keys()].filter((node) => node !== engine.primary);
    const standings = await Promise.all(replicas.map((node) => this.standingOf(node)));
    const namesOf = (nodes: readonly number[]): string => list(nodes.map((node) => `${ids[node]}`));
    if (this.isOutdated) {
      // Clients also reach it at its own address.
      if (isCurrent() && this.#fencedAt !== seenAt) await engine.control?.fence();
      this.#fencedAt = seenAt;
      throw new Error(`it lacks writes that are on ${namesOf(this.ahead)}`);
    }
    const starting = replicas.filter((node, index) => standings[index] === null && isRunning(pidIn(stateFile, node)));
    if (starting.length > 0 && performance.now() - seenAt < REPLICAS_MS)
      throw new Error(`its log is compared with that of ${namesOf(starting)} first`);
    if (!isCurrent()) throw new Error('another node is promoted');
    await lead();
  }

  /** Returns how the log of a replica relates to that of the primary; null if one of them does not tell. */
  async standingOf(node: number): Promise<Standing | null> {
    const { engine } = this.#options;
    const known = this.#standings.get(node);
    if (engine.control === null) return 'contained';
    if (known !== undefined && this.#mayFollow(known)) return known;
    // A comparison of long logs goes on after the timeout, and the next call gets its result.
    const comparison = this.#comparisons.get(node) ?? this.#compare(node, engine.control);
    this.#comparisons.set(node, comparison);
    return within(COMPARE_MS, comparison);
  }

  async #compare(node: number, control: PrimaryControl): Promise<Standing | null> {
    const { engine } = this.#options;
    const comparisons = this.#comparisons;
    // A standby of PostgreSQL may reject queries until it has received more of the log.
    const needsLog = (error: unknown): Standing | null => (this.#asking.has(node) && engine.isServerError(error) ? 'unknown' : null);
    const standing = await control.compareLog(node, engine.primary).catch(needsLog);
    comparisons.delete(node);
    if (standing === null || comparisons !== this.#comparisons) return null;
    this.#standings.set(node, standing);
    const diverged = this.#diverged.value;
    if (diverged.includes(node)) {
      if (standing !== 'ahead') this.#diverged.save(diverged.filter((other) => other !== node));
    } else if (standing === 'ahead' && this.#primary?.isOpen) this.#diverged.save([...diverged, node]);
    return standing;
  }

  #mayFollow(standing: Standing): boolean {
    return standing !== 'ahead' && (standing !== 'replaced' || this.#options.engine.rollsBack);
  }

  /** Returns why a replica may not follow the primary, by the last comparison; null if it may. */
  whyExcluded(node: number): string | null {
    const { engine, ids } = this.#options;
    const standing = this.#standings.get(node);
    if (standing === undefined || this.#mayFollow(standing)) return null;
    const [id, primary] = [ids[node], ids[engine.primary]];
    const purge = suggest(`restart ${id} --purge`);
    if (standing === 'replaced')
      return `${id} has writes that the promotion of ${primary} gave up: ${purge} gives it a new copy of the data`;
    if (!this.#diverged.value.includes(node)) return `${id} has writes that ${primary} has lost`;
    const promote = suggest(`promote ${id} --force --gather none`);
    return `${id} has writes that ${primary} has lost: ${purge} discards them, and ${promote} discards the later writes of ${primary}`;
  }

  /** Decides about a connection of a replica to the source. */
  async admitsReplica(node: number): Promise<boolean> {
    const { engine } = this.#options;
    if (!(await this.#mayConnect(node))) return false;
    const { source } = engine;
    try {
      await engine.control?.keepData?.(node, source);
    } catch {
      return false;
    }
    return engine.control === null || (source === engine.source && this.promotion !== 'detached');
  }

  async #mayConnect(node: number): Promise<boolean> {
    const { engine } = this.#options;
    if (engine.control === null) return true;
    if (node === engine.primary || node === engine.source) return false;
    this.#asking.add(node);
    const isServed = async (): Promise<boolean> => (this.promotion === null ? this.check() : this.promotion === 'attached');
    if (!(await this.#hold(isServed)) || node === engine.source) return false;
    // The source of a promotion has the longest log, except for a replica that has diverged.
    const standing = this.promotion === null ? await this.standingOf(node) : (this.#standings.get(node) ?? 'unknown');
    if (this.promotion !== null)
      return this.promotion === 'attached' && (engine.source !== engine.primary || this.#mayFollow(standing ?? 'ahead'));
    return standing !== null && this.#mayFollow(standing) && node !== engine.primary;
  }

  /** Decides about a connection of an application to a node. */
  async admitsClient(node: number): Promise<boolean> {
    const { engine } = this.#options;
    if (node !== engine.primary) return true;
    return (await this.#hold(() => this.check())) && node === engine.primary;
  }

  /** Waits a little for a condition. An error ends the wait. */
  async #hold(isMet: () => Promise<boolean>): Promise<boolean> {
    const isDecided = async (): Promise<boolean> => (await isMet()) || this.isOutdated;
    await tryWithin(HOLD_MS, until(isDecided, { withinMs: HOLD_MS, everyMs: POLL_MS, slowingToMs: 10 * POLL_MS }));
    return (await tryWithin(HOLD_MS, isMet())) === true;
  }

  /** Records that a promotion has opened its node. The other logs are of earlier epochs now. */
  recordPromotion(incarnation: string): void {
    const { engine, ids } = this.#options;
    this.#primary = { incarnation, seenAt: performance.now(), isOpen: true, attempt: null };
    this.whyClosed = null;
    this.#standings.clear();
    if (this.#diverged.value.length > 0) this.#diverged.save([]);
    this.#comparisons = new Map();
    if (engine.rollsBack) for (const node of ids.keys()) this.#standings.set(node, 'unknown');
  }

  /** Records that the primary was fenced, so that the next `check` opens it again. */
  recordFence(): void {
    if (this.#primary !== null) this.#primary = { ...this.#primary, isOpen: false, attempt: null };
  }
}

/** A paused process does not count, because it does not respond until it is resumed. Containers have no process here. */
function isRunning(pid: number | null): boolean {
  return pid !== null && findProcess(pid)?.isPaused === false;
}
