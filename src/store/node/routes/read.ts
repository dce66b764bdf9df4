/** What `GET /kv/:key` has in common on a node and on a gateway: the entity tag, and the conditions on it. */
import type Koa from 'koa';
import { entityTag, failedPrecondition, requirePreconditions } from '../../api/conditions.ts';
import type { Input } from '../operation-routes.ts';

const NOT_MODIFIED = 304;

/** Sets the headers and the status of a read that has found this version. Throws `version_differs` if `If-Match` does not hold. */
export function tagRead(context: Koa.Context, { key, preconditions }: Input<'getKey'>, version: string): void {
  if (preconditions !== null) {
    if (failedPrecondition(preconditions, version) === 'If-None-Match') context.status = NOT_MODIFIED;
    else requirePreconditions(preconditions, key, version);
  }
  // A browser must not keep the value, because a new cluster at this address gives the same versions to other values.
  context.set({ etag: entityTag(version), 'cache-control': 'no-store' });
}
