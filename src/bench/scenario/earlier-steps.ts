/**
 * A sweep of `followers`, `store`, `failover` or a setting starts new clusters, which have none of the keys, faults and settings of earlier
 * steps. This file finds the steps whose author must have expected otherwise.
 */
import type { Action } from '../../cluster/model/action.ts';
import { list } from '../../lib/text.ts';
import type { SweptValues } from '../plan/plan.ts';

interface ActionStep {
  readonly name: string;
  readonly action: Action;
  /** True if a load or a request has followed it. */
  isUsed: boolean;
}

export class EarlierSteps {
  /** Those on the present cluster. */
  #actions: ActionStep[] = [];
  /** The name of the last `put` step of each key, and whether a new cluster has replaced the one that it wrote to. */
  readonly #puts = new Map<string, { readonly name: string; isDiscarded: boolean }>();

  addAction(name: string, action: Action): void {
    this.#actions.push({ name, action, isUsed: false });
  }

  /** Call it for each load and each request. */
  markUsed(): void {
    for (const step of this.#actions) step.isUsed = true;
  }

  addPut(name: string, key: string): void {
    this.#puts.set(key, { name, isDiscarded: false });
  }

  /** Returns why a step cannot find the key of an earlier `put`; null if it can, or if no step has written the key. */
  whyDiscarded(key: string): string | null {
    const put = this.#puts.get(key);
    return put?.isDiscarded ? `a sweep starts new clusters, which discard the key of step "${put.name}": write it after the sweep` : null;
  }

  /**
   * Records that a row of a sweep gets a new cluster. Returns why that is a mistake; null if it is none.
   * @param inForce the kinds of the actions whose effect has not ended
   */
  replaceCluster(inForce: ReadonlySet<Action['kind']>, swept: SweptValues): string | null {
    const isMistake = ({ action, isUsed }: ActionStep): boolean =>
      inForce.has(action.kind) && (!isUsed || settingsOf(action).some((setting) => !(setting in swept)));
    const names = this.#actions.filter(isMistake).map(({ name }) => `"${name}"`);
    this.#actions = [];
    for (const put of this.#puts.values()) put.isDiscarded = true;
    if (names.length === 0) return null;
    const finding = `this sweep starts new clusters, which discard the effect of ${names.length === 1 ? 'step' : 'steps'} ${list(names)}`;
    return `${finding}: put settings into \`cluster\` and faults into \`during\`, or end the effect before the sweep`;
  }
}

/** Returns the settings that an action changes. Unless a sweep varies them, its rows would seem to inherit them. */
function settingsOf(action: Action): (keyof SweptValues)[] {
  if (action.kind === 'quorum') return ['quorum'];
  return action.kind === 'network' ? (['delay', 'loss'] as const).filter((setting) => action.change[setting] !== null) : [];
}
