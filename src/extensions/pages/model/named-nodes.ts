/** Finds the nodes that an action of a page names, so that a page can refuse one that its cluster lacks. */

import { nodesOf, type PageAction } from '../../../cluster/model/action.ts';

/**
 * Returns the selector of `nodesOf`, if the action has one. For a change of the network of all followers, returns the nodes that its delay
 * names, such as n2 in `0-200,n2=5`.
 */
export function namedNodes(action: PageAction): string[] {
  const node = nodesOf(action);
  if (node !== null) return [node];
  return action.kind === 'network' ? [...(action.change.delay?.perNode.keys() ?? [])] : [];
}
