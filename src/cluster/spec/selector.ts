/**
 * Resolves selectors of nodes: a node id, `leader`, `followers`, `all`, or several of these with commas. Pure: the caller says who leads.
 */

import { KvctlError } from '../../lib/errors.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { listItems } from '../../lib/text.ts';

const ROLES = ['leader', 'followers', 'all'];

/** Returns true if the selector can only be resolved by knowing who leads. */
export function namesRole(selector: string): boolean {
  return listItems(selector).some((word) => word === 'leader' || word === 'followers');
}

/** Returns true if the selector means all matching nodes, and not certain ones. */
export function namesGroup(selector: string): boolean {
  return listItems(selector).some((word) => word === 'followers' || word === 'all');
}

/**
 * Returns the selected ids, each once, in the order of the cluster. If `leader` is null,
 * every node counts as a follower.
 */
export function selectNodes(selector: string, ids: readonly string[], leader: string | null): Result<string[]> {
  const words = listItems(selector).map((word) => correctCapitals(word, ids));
  const wrong = words.find((word) => !ids.includes(word) && !ROLES.includes(word));
  if (wrong !== undefined) {
    const guess = ids.includes(`n${wrong}`) ? ` (Did you mean n${wrong}?)` : '';
    return fail(
      `expected nodes among ${ids.join(', ')}, leader, followers or all (or several, with commas), got ${JSON.stringify(wrong)}${guess}`,
    );
  }
  const isMeant = (id: string) =>
    words.some((word) => word === id || word === 'all' || (word === 'leader' && id === leader) || (word === 'followers' && id !== leader));
  return ok(ids.filter(isMeant));
}

/** The nodes of a cluster, and the one that leads it. */
export interface SelectableNodes {
  readonly nodes: readonly { readonly id: string }[];
  readonly leader: { readonly id: string };
}

/** Like `selectNodes`, for a cluster whose leader is known. Throws `usage` if the selector names an unknown node. */
export function idsOf({ nodes, leader }: SelectableNodes, selector: string): string[] {
  const ids = nodes.map(({ id }) => id);
  const selected = selectNodes(selector, ids, leader.id);
  if (selected.ok) return selected.value;
  throw new KvctlError('usage', selected.message);
}

/** Corrects the capitals of an id, as in `N2`, if exactly one node fits. Returns any other word as it is. */
function correctCapitals(word: string, ids: readonly string[]): string {
  if (ids.includes(word)) return word;
  const [match, ...others] = ids.filter((id) => id.toLowerCase() === word.toLowerCase());
  return match !== undefined && others.length === 0 ? match : word;
}
