/**
 * The exports that `put --from` recognises, besides a dump. An object is an export only if it has the whole schema, because any other object is read as keys
 * with their values.
 */
import * as z from 'zod/mini';

/** `GET /kv` and `kvctl list -o json`. With `--rolled-back`, the list has `node` instead of `next`. */
export const kvctlList = z
  .strictObject({
    schema_version: z.optional(z.int()),
    node: z.optional(z.string()),
    items: z.array(z.custom<object>((item) => typeof item === 'object' && item !== null && 'key' in item)),
    next: z.optional(z.nullable(z.string())),
  })
  .check(z.refine(({ items, next, schema_version: version }) => items.length > 0 || next !== undefined || version !== undefined));

/** A number of 64 bits, which etcd's HTTP gateway sends as a string. */
const etcdNumber = z.custom((value) => value !== undefined);

/** `etcdctl get -w json`. etcd omits whatever is empty: the list, a value, `count` and `more`. */
export const etcdRange = z.strictObject({
  header: z.object({ cluster_id: etcdNumber, revision: etcdNumber }),
  kvs: z.optional(z.array(z.looseObject({ key: z.string() }))),
  count: z.optional(etcdNumber),
  more: z.optional(z.boolean()),
});
export type EtcdRange = z.infer<typeof etcdRange>;
