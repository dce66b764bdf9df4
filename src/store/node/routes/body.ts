/** Checks the bodies of admin calls with the schemas of the API. */
import type * as z from 'zod/mini';
import { type Distribution, parseDistribution } from '../../../lib/distribution.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { jsonStart } from '../../../lib/text.ts';
import type * as Schemas from '../../api/api.ts';
import type { LinkChange, LinkSetting } from '../../core/network.ts';

/** Loads the schemas with the first call that needs them, because zod takes 10 MB and most nodes never need it. */
export function schemas(): Promise<typeof Schemas> {
  return import('../../api/api.ts');
}

export function parseBody<Schema extends z.ZodMiniType>(schema: Schema, body: unknown, example: string): z.infer<Schema> {
  const parsed = schema.safeParse(body);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const where = issue === undefined || issue.path.length === 0 ? 'the body' : issue.path.join('.');
  throw new KvctlError(
    'bad_request',
    `expected a body like ${example}, got ${jsonStart(body)} (${where}: ${issue?.message ?? 'not as expected'})`,
  );
}

export async function parseQuorumBody(body: unknown): Promise<z.infer<typeof Schemas.quorumRequest>> {
  mustBeQuorum((body as { readonly write_quorum?: unknown }).write_quorum, body);
  return parseBody((await schemas()).quorumRequest, body, '{"write_quorum": 3}');
}

export async function parseNetworkBody(body: unknown): Promise<Schemas.NetworkRequest> {
  return parseBody((await schemas()).networkRequest, body, '{"seed": 1, "nodes": {"n2": {"delay": "0-100"}}}');
}

export async function parsePromoteBody(body: unknown): Promise<Schemas.PromoteRequest> {
  return parseBody((await schemas()).promoteRequest, body, '{"dry_run": true}');
}

/**
 * Throws `invalid_quorum` if the value is not an integer. The core checks
 * whether there are enough followers. `body` is shown in the message.
 */
export function mustBeQuorum(asked: unknown, body: unknown): asserts asked is number {
  if (typeof asked === 'number' && Number.isSafeInteger(asked)) return;
  throw new KvctlError(
    'invalid_quorum',
    `expected {"write_quorum": n} with an integer from 0 to the number of followers, got ${jsonStart(body)}`,
    // An object is left out, because it may be nested too deeply to be written as JSON.
    { got: typeof asked === 'object' ? null : (asked ?? null) },
  );
}

/**
 * Validates a whole change of the network, so that no part of a refused one applies. Throws `bad_request`.
 * @param known the ids of the other nodes
 */
export function linkChangeOf(request: Schemas.NetworkRequest, known: readonly string[]): LinkChange {
  const nodes = new Map<string, Partial<LinkSetting>>();
  for (const [name, part] of Object.entries(request.nodes ?? {})) {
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
