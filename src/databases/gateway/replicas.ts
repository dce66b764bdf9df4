/** What the gateway has found out about the replicas: how their logs relate to that of the primary, and whether they stream. */
import { suggest } from '../../lib/suggested-command.ts';
import type { LogRelation } from '../engine.ts';
import type { Stored } from '../record-file.ts';

export class Replicas {
  readonly #ids: readonly string[];
  readonly #rollsBack: boolean;
  /** The replicas that were found ahead of a primary that was open. */
  readonly #diverged: Stored<number[]>;
  /** One that is ahead stays so until it is compared again. */
  readonly #relations = new Map<number, LogRelation>();
  /** By node: the last `Leadership.linkGeneration` on which it has streamed. */
  readonly #streamedIn = new Map<number, number>();
  readonly #connecting = new Set<number>();

  constructor(ids: readonly string[], rollsBack: boolean, diverged: Stored<number[]>) {
    this.#ids = ids;
    this.#rollsBack = rollsBack;
    this.#diverged = diverged;
  }

  /** The replicas that have records which the primary lacks. */
  get ahead(): number[] {
    return [...this.#ids.keys()].filter((node) => this.#relations.get(node) === 'ahead');
  }

  /** The same, if the primary has taken writes since, so that no log has all of them. */
  get diverged(): number[] {
    return this.ahead.filter((node) => this.#diverged.value.includes(node));
  }

  /** True if a promotion can still recover what the primary has lost. */
  get isPrimaryOutdated(): boolean {
    return this.ahead.length > this.diverged.length;
  }

  isCompared(node: number): boolean {
    return this.#relations.has(node);
  }

  /** False for a replica that was not compared. The primary would overwrite the data of the others, or count their acknowledgements. */
  mayFollow(node: number): boolean {
    const relation = this.#relations.get(node);
    return relation !== undefined && relation !== 'ahead' && (relation !== 'replaced' || this.#rollsBack);
  }

  /** Returns why a replica may not follow the primary; null if it may, or was not compared. */
  whyExcluded(node: number, primaryNode: number): string | null {
    if (!this.isCompared(node) || this.mayFollow(node)) return null;
    const [id, primary] = [this.#ids[node], this.#ids[primaryNode]];
    const purge = suggest(`restart ${id} --purge`);
    if (this.#relations.get(node) === 'replaced')
      return `${id} has writes that the promotion of ${primary} gave up: ${purge} gives it a new copy of the data`;
    if (!this.#diverged.value.includes(node)) return `${id} has writes that ${primary} has lost`;
    const promote = suggest(`promote ${id} --force --gather none`);
    return `${id} has writes that ${primary} has lost: ${purge} discards them, and ${promote} discards the later writes of ${primary}`;
  }

  /** @param hasPrimaryOpened true if the primary may have taken writes since its start */
  compared(node: number, relation: LogRelation, hasPrimaryOpened: boolean): void {
    this.#relations.set(node, relation);
    const diverged = this.#diverged.value;
    if (diverged.includes(node)) {
      if (relation !== 'ahead') this.#diverged.save(diverged.filter((other) => other !== node));
    } else if (relation === 'ahead' && hasPrimaryOpened) this.#diverged.save([...diverged, node]);
  }

  /** Records that the replica or the primary has started, perhaps with other data. */
  needsComparison(node: number): void {
    if (this.#relations.get(node) !== 'ahead') this.#relations.delete(node);
  }

  /** All other logs are of earlier epochs now. */
  promoted(primary: number): void {
    this.#relations.clear();
    if (this.#rollsBack) for (const node of this.#ids.keys()) if (node !== primary) this.#relations.set(node, 'unknown');
    if (this.#diverged.value.length > 0) this.#diverged.save([]);
  }

  hasStreamed(node: number, linkGeneration: number): boolean {
    return this.#streamedIn.get(node) === linkGeneration;
  }

  isConnecting(node: number): boolean {
    return this.#connecting.has(node);
  }

  isStreaming(node: number, linkGeneration: number): boolean {
    return this.hasStreamed(node, linkGeneration) && !this.isConnecting(node);
  }

  connects(node: number): void {
    this.#connecting.add(node);
  }

  streams(node: number, linkGeneration: number): void {
    this.#connecting.delete(node);
    this.#streamedIn.set(node, linkGeneration);
  }
}
