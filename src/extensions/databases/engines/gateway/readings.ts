/**
 * The settings that were last read from each server. An administrator may have changed a setting on purpose, so the gateway reports a
 * drift, and does not undo it.
 *
 * `READ_ONLY` is the data setting of Redis whose drift lets clients write to a replica.
 *
 * Invariant: a reading counts until the next one, or until the server has started again or has another role. A failed poll changes nothing.
 */
import type { Ms } from '../../../../lib/units.ts';
import { isDataSetting, READ_ONLY } from '../../../../traits/data-settings.ts';
import { replayDelayMs, type Settings } from '../../../../traits/database-settings.ts';
import type { SettingDrift } from '../../../../traits/setting-drift.ts';
import type { SettingsReading } from '../engine.ts';
import type { Leadership } from './leadership.ts';

interface ServerSettings extends SettingsReading {
  readonly epoch: number;
  readonly incarnation: string;
}

export class SettingsReadings {
  readonly #leadership: Leadership;
  readonly #byNode = new Map<number, ServerSettings>();
  /** By node: the last reading that had a data setting. */
  readonly #lastWithDataSetting = new Map<number, ServerSettings>();
  /** By node: the incarnation of the primary when the node was last seen to accept the writes of clients. */
  readonly #writableUnder = new Map<number, string | null>();

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  record(node: number, reading: ServerSettings): void {
    this.#byNode.set(node, reading);
    if (reading.drifts.some(isDataSetting)) this.#lastWithDataSetting.set(node, reading);
    if (reading.drifts.some(({ name }) => name === READ_ONLY)) this.#writableUnder.set(node, this.#leadership.phase.incarnation);
  }

  /** Returns true if clients could write directly to this replica, and the primary has neither restarted nor been replaced since. */
  mayHaveOwnWrites(node: number): boolean {
    const { incarnation } = this.#leadership.phase;
    return incarnation !== null && this.#writableUnder.get(node) === incarnation;
  }

  /** Returns a data setting that the node has had. Resetting it does not restore the data, so it counts until they are replaced. */
  earlierDataSetting(node: number, incarnation: string): SettingDrift | undefined {
    const reading = this.#lastWithDataSetting.get(node);
    const setting = reading?.drifts.find(isDataSetting);
    // A replica of Redis copies all data again after a restart.
    const isReplaced = setting?.name === READ_ONLY && reading?.incarnation !== incarnation;
    return isReplaced ? undefined : setting;
  }

  /** Records that the node replicates from the beginning, without its old data, so that its earlier data settings no longer count. */
  recordEmptied(node: number): void {
    this.#lastWithDataSetting.delete(node);
  }

  /**
   * Returns the node's last reading. A reading from another epoch counts as one without drifts, and so does the primary's own reading from
   * before its restart.
   */
  of(node: number): SettingsReading {
    const { roles, phase } = this.#leadership;
    const reading = this.#byNode.get(node);
    const hasRestarted = node === roles.primary && reading?.incarnation !== phase.incarnation;
    return reading?.epoch === roles.epoch && !hasRestarted ? reading : { drifts: [] };
  }

  /** Returns the longest delay of the replay among the replicas, by the given settings or by a drift. */
  replayDelayMs(given: Settings | undefined): Ms {
    const drifts = [...this.#byNode.keys()].flatMap((node) => this.of(node).drifts);
    return Math.max(replayDelayMs(given), ...drifts.map(({ name, value }) => replayDelayMs({ [name]: value })));
  }

  /** The drifts of the primary because of which a write may have fewer copies than it has waited for. */
  get weakeningDrifts(): SettingDrift[] {
    return this.of(this.#leadership.roles.primary).drifts.filter(({ missingCopies }) => missingCopies > 0);
  }

  /** Returns how many followers certainly have a write that the primary has acknowledged with this quorum. */
  effectiveQuorum(quorum: number): number {
    const missingCopies = this.weakeningDrifts.reduce((sum, drift) => sum + drift.missingCopies, 0);
    return Math.max(0, quorum - missingCopies);
  }
}
