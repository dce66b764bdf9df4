/** Turns the body of `POST /admin/network` into a change of the simulated links. */
import { type Distribution, parseDistribution } from '../../../lib/distribution.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { NetworkRequest } from '../../api/api.ts';
import type { LinkChange, LinkSetting } from '../../core/network.ts';

/**
 * Validates a whole change of the network, so that no part of a refused one applies. Throws `bad_request`.
 * @param known the ids of the other nodes
 */
export function linkChangeOf(request: NetworkRequest, known: readonly string[]): LinkChange {
  const nodes = new Map<string, Partial<LinkSetting>>();
  const { '*': forAll, ...named } = request.nodes ?? {};
  const parts = Object.entries(named);
  // The setting of a named node overrides that of `*`, in whatever order they stand.
  if (forAll !== undefined) parts.unshift(['*', forAll]);
  for (const [name, part] of parts) {
    if (name !== '*' && !known.includes(name))
      throw new KvctlError('bad_request', `expected nodes among ${known.join(', ') || 'none'}, or *, got ${JSON.stringify(name)}`);
    const delay = part.delay === undefined ? null : delayOf(part.delay);
    const change = {
      ...(delay === null ? {} : { delay }),
      ...(part.loss === undefined ? {} : { loss: part.loss }),
      ...(part.is_partitioned === undefined ? {} : { cut: part.is_partitioned ? ('both' as const) : null }),
      ...(part.one_way === undefined ? {} : { cut: part.one_way }),
    };
    for (const node of name === '*' ? known : [name]) nodes.set(node, { ...nodes.get(node), ...change });
  }
  return { nodes, ...(request.seed === undefined ? {} : { seed: request.seed }) };
}

export function delayOf(text: string): Distribution {
  const delay = parseDistribution(text);
  if (delay.ok) return delay.value;
  throw new KvctlError('bad_request', delay.message);
}
