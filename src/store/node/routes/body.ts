/** Checks the bodies of admin calls with the schemas of the API. */
import type * as z from 'zod/mini';
import { KvctlError } from '../../../lib/errors.ts';
import { jsonStart } from '../../../lib/text.ts';
import type * as Schemas from '../../api/api.ts';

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
