/**
 * Crashes at a step of a change of leader: just when a node asks its disk for something that cannot be half done. Armed by a fault, triggered by the next node that
 * comes there first; whether the disk still took it is chance, as in every crash.
 */
import type { Effect } from '../../src/store/core/message.ts';
import { isNewer } from '../../src/store/core/version.ts';
import { isOpening } from './disk.ts';
import type { Observer } from './observer.ts';
import type { SimNode } from './sim-node.ts';

export const CRASH_POINTS = ['promise', 'gather', 'opening', 'fall', 'rollback'] as const;
/** At a `blank vote`, the candidate crashes instead of the voter. */
export type CrashPoint = (typeof CRASH_POINTS)[number] | 'blank vote';

export class CrashPoints implements Observer {
  readonly #armed = new Map<CrashPoint, (node: SimNode) => void>();

  /** Until a node reaches it, or `disarm`. */
  arm(point: CrashPoint, spring: (node: SimNode) => void): void {
    this.#armed.set(point, spring);
  }

  disarm(): void {
    this.#armed.clear();
  }

  effect(node: SimNode, effect: Effect): void {
    if (this.#armed.size === 0) return;
    const point = pointOf(node, effect);
    const spring = point === null ? undefined : this.#armed.get(point);
    if (point === null || spring === undefined) return;
    this.#armed.delete(point);
    spring(node);
  }
}

function pointOf(node: SimNode, effect: Effect): CrashPoint | null {
  const { hard, store } = node.disk;
  if (hard === null || node.replica.leader !== null) return null;
  if (effect.t === 'saveHard' && effect.state.blank && !hard.blank) return 'blank vote';
  if (effect.t === 'saveHard')
    return effect.state.promisedTo === node.id && effect.state.promisedEpoch > hard.promisedEpoch ? 'promise' : null;
  if (effect.t !== 'persist') return null;
  if ((effect.replacements ?? []).length > 0) return 'rollback';
  if (effect.position === undefined) return 'gather';
  const { watermark } = store.position();
  if (isNewer(watermark, effect.position.watermark)) return 'fall';
  return isOpening(node, effect.position, watermark.epoch) ? 'opening' : null;
}
