/**
 * The exports that `put --from` recognises. A file that is one object may also be keys with their values, so it must be an export beyond
 * doubt. Among several objects, a resemblance is enough.
 */
import * as z from 'zod/mini';
import { dumpHeader, readFreshness } from '../../store/api/api.ts';
import { isObject, type Members } from './read-objects.ts';

const LIST_NAMES = ['items', 'kvs'] as const;
export type ListName = (typeof LIST_NAMES)[number];

/** `GET /kv` and `kvctl list -o json`, whose items may lack their values. With `--rolled-back`, the list has `node` instead of `next`. */
const kvctlList = z.strictObject({
  schema_version: z.optional(z.int()),
  node: z.optional(z.string()),
  items: z.array(z.custom((item) => isObject(item) && 'key' in item)),
  next: z.optional(z.nullable(z.string())),
  ...readFreshness.shape,
});

/** A number of 64 bits, which etcd's HTTP gateway sends as a string. */
const etcdNumber = z.custom((value) => value !== undefined);

/** `etcdctl get -w json`. etcd omits whatever is empty: the list, a value, `count` and `more`. */
export const etcdRange = z.looseObject({
  header: z.looseObject({ revision: etcdNumber }),
  kvs: z.optional(z.array(z.looseObject({ key: z.string() }))),
});
export type EtcdRange = z.infer<typeof etcdRange>;

const ETCD_HEADER_MEMBERS: ReadonlySet<string> = new Set(['cluster_id', 'member_id', 'revision', 'raft_term']);

/** Members that only describe the list beside them. */
const PAGE_MEMBERS: ReadonlySet<string> = new Set(['next', 'more', 'has_more', 'total', 'count', 'page', 'offset', 'limit']);

/** True if the object has records, or has nothing besides what an export without records has. */
export function isCertainExport(members: Members): boolean {
  if (kvctlList.safeParse(members).success || dumpHeader.safeParse(members).success) return true;
  if (LIST_NAMES.some((name) => hasRecords(members[name]))) return true;
  const hasOnly = (...names: readonly string[]): boolean =>
    Object.keys(members).every((name) => names.includes(name) || PAGE_MEMBERS.has(name));
  const { data: range } = etcdRange.safeParse(members);
  if (range === undefined) return emptyListOf(members) === 'items' && hasOnly('items');
  const hasEtcdHeader = Object.keys(range.header).every((name) => ETCD_HEADER_MEMBERS.has(name));
  return (range.kvs ?? []).length > 0 || (hasEtcdHeader && hasOnly('header', 'kvs'));
}

export function emptyListOf(members: Members): ListName | undefined {
  return LIST_NAMES.find((name) => Array.isArray(members[name]) && members[name].length === 0);
}

/** Returns the name of the list whose elements are to be read as records. */
export function listNameOf(members: Members): ListName | undefined {
  return LIST_NAMES.find((name) => hasRecords(members[name])) ?? LIST_NAMES.find((name) => Array.isArray(members[name]));
}

function hasRecords(list: unknown): boolean {
  const isRecord = (item: unknown): boolean => isObject(item) && typeof item['key'] === 'string' && 'value' in item;
  return Array.isArray(list) && list.length > 0 && list.every(isRecord);
}
