/** What `GET /kv/:key` has in common on a node and on a gateway: the entity tag, for the condition of a later write. */
import type Koa from 'koa';
import { entityTag } from '../../api/conditions.ts';

export function tagRead(context: Koa.Context, version: string): void {
  // A client must not keep the value, because a new cluster at this address gives the same versions to other values.
  context.set({ etag: entityTag(version), 'cache-control': 'no-store' });
}
