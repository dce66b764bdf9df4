/**
 * A dialect describes the HTTP API of a key-value store: how reading, writing and other common calls are written. It is plain data that
 * JSON or YAML can hold, and has three uses: kvctl's nodes can serve the API, `kvctl check` can test another implementation through
 * it, and users can describe their own API in a mapping file.
 *
 * A dialect says nothing about replication. Templates are rendered in template.ts.
 */

/**
 * JSON with placeholders. The string `{name}` stands for a value of any type. Within a longer string, as in `key {key} not found`, it
 * stands for the value's text. Requests and responses may have additional members.
 */
export type Template = string | number | boolean | null | readonly Template[] | { readonly [name: string]: Template };

/**
 * The names of all placeholders. Requests may only have `key`, `value` and `quorum`. A kvctl
 * node sends null for a value that it does not know, such as the quorum on a follower.
 */
export const PLACEHOLDERS = [
  'key',
  'value',
  /** The write quorum in force. */
  'quorum',
  /** Number of followers that acked a write, and number that it needed. */
  'acks',
  'required',
  /** The version of a write or key: an integer that grows by one with every write of the cluster. */
  'version',
  /** The responding node: its name, its role (`leader` or `follower`), whether it leads, and the port on which it listens. */
  'node',
  'role',
  'isLeader',
  'port',
  /** The leader's public URL. */
  'leader',
  'message',
  /**
   * Latencies of a write in ms: until its quorum was met; until each of the
   * counted followers had acked it, as a list; and the mean of that list.
   */
  'latency',
  'latencies',
  'meanLatency',
  /**
   * All data of the node, only in `dump` and `status`: an object of values
   * by key, an object of `{value, version}` by key, and the number of keys.
   */
  'data',
  'entries',
  'count',
  /** The data of all followers, only in the leader's `status`: what `dump` returns on each of them, or `{error}`, by the follower's URL. */
  'replicas',
] as const;
export type Placeholder = (typeof PLACEHOLDERS)[number];

export interface DialectResponse {
  /** HTTP status, from 200 to 599. */
  readonly status: number;
  /** Null if the API does not say what the body is. */
  readonly body: Template | null;
}

export interface DialectCall {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  /**
   * The path, for example `/kv/{key}`. It begins with `/` and has no query. A placeholder stands for one whole segment, percent-encoded. On
   * a kvctl node, a placeholder at the end also matches slashes.
   */
  readonly path: string;
  /** Parameters of the query, for example `{ key: '{key}' }`. */
  readonly query?: Readonly<Record<string, string>>;
  /** Headers that the request needs besides the usual ones. Only `kvctl check` sends them. */
  readonly headers?: Readonly<Record<string, string>>;
  /** JSON body of the request; absent if there is none. */
  readonly body?: Template;
  readonly ok: DialectResponse;
  /**
   * Additional members that a kvctl node sends in the body of `ok`, because the lab's program sends them, too. Its documentation does not
   * mention them, so an implementation that is tested need not have them.
   */
  readonly more?: { readonly [name: string]: Template };
  // The errors that the API documents. For an error that is absent, any status from 400 on is accepted; a kvctl node then sends `errorBody`
  // with the status of its own API (403, 503 or 404).
  readonly notLeader?: DialectResponse;
  /** The response if too few followers acked the write in time. */
  readonly quorumNotMet?: DialectResponse;
  readonly keyNotFound?: DialectResponse;
}

/** The calls that `kvctl check` needs to test an implementation. A mapping file describes them. */
export interface Mapping {
  readonly write: DialectCall;
  readonly read: DialectCall;
  /** How followers are read, if they have another call than the leader. */
  readonly followerRead?: DialectCall;
  /** Absent if the API cannot delete keys. What needs this call is then not tested. */
  readonly remove?: DialectCall;
}

export interface Dialect extends Mapping {
  readonly name: string;
  /** One line for people that names the API by its calls. */
  readonly title: string;
  readonly setQuorum?: DialectCall;
  /** Returns all keys and values of one node. */
  readonly dump?: DialectCall;
  readonly health?: DialectCall;
  /** Returns data and settings of a node in one response. */
  readonly status?: DialectCall;
  /** The body of all other errors, with the placeholder `{message}`. The status is that of kvctl's own API (400, 404, 503, …). */
  readonly errorBody: Template;
}
