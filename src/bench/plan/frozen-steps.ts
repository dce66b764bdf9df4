/** Decides in which steps of a scenario the simulated network is frozen: in all that wait for no follower. */
import { TRAITS } from '../../cluster/model/action.ts';
import type { Step } from './plan.ts';

/** The cluster at the beginning of a step. */
export interface StepSituation {
  readonly leader: string;
  /** Returns the nodes that a selector names. */
  readonly idsOf: (selector: string) => readonly string[];
  /** Returns true if the leader runs, and no partition separates it from this node. */
  readonly reachesLeader: (id: string) => boolean;
}

export function isFrozenStep(step: Step, { leader, idsOf, reachesLeader }: StepSituation): boolean {
  if (step.kind === 'parity') return step.withinMs === null;
  if (step.kind === 'get') return step.withinMs === 0;
  if (!('action' in step)) return false;
  const { action } = step;
  const nodes = 'nodes' in action ? idsOf(action.nodes) : [];
  const { needsNetwork } = TRAITS[action.kind];
  if (needsNetwork === undefined) return true;
  switch (needsNetwork) {
    case 'unless it stops the leader':
      return nodes.includes(leader);
    case 'if it gathers from the leader':
      return ('isAlone' in action && action.isAlone) || !nodes.every(reachesLeader);
  }
}
