/**
 * All errors that kvctl knows: those of the HTTP API, of the calls between nodes, and of the command line.
 *
 * An error of a write is `definite` if the write certainly did not and will not happen. An error that may be either must be indefinite
 * (Maelstrom's protocol, doc/protocol.md: "indefinite is always safe").
 */
import { type Advice, type EncodedStep, encodePlans, type Plans } from './next-step.ts';
import { formatAdvice, type Place } from './next-step-text.ts';
import { currentCluster } from './suggested-command.ts';

interface ErrorKind {
  readonly status: number;
  readonly definite: boolean;
  /** When a node answers with this error, for the table in docs/http.md. */
  readonly when: string;
}

/** Errors that a client of a node may receive. */
export const API_ERRORS = {
  bad_request: { status: 400, definite: true, when: 'the path, query or body is not what the call expects' },
  unauthorized: {
    status: 401,
    definite: true,
    when: "an internal or admin call, or a call for an application's Redis key, without the cluster token",
  },
  not_leader: { status: 403, definite: true, when: 'a write, or a committed read, on a follower; names the leader' },
  not_found: { status: 404, definite: true, when: 'no such path' },
  key_not_found: { status: 404, definite: true, when: 'the key has no value' },
  method_not_allowed: { status: 405, definite: true, when: 'the path exists, the method does not' },
  request_timeout: { status: 408, definite: true, when: 'the request did not arrive whole in time' },
  not_lossless: { status: 409, definite: true, when: 'the promotion could lose acknowledged writes' },
  rolled_back: { status: 409, definite: true, when: 'the version in `min_version` belongs to a write that was rolled back' },
  version_differs: {
    status: 412,
    definite: true,
    when: 'the newest version of the key does not meet `if_version`, `If-Match` or `If-None-Match`; nothing was written',
  },
  too_large: { status: 413, definite: true, when: 'the body or the value is over its limit' },
  unsupported_media_type: { status: 415, definite: true, when: 'the body is not application/json' },
  wrong_host: {
    status: 421,
    definite: true,
    when: 'the Host header does not match any configured name of this node (protection against DNS rebinding)',
  },
  invalid_quorum: { status: 422, definite: true, when: 'the quorum must be an integer between 0 and the number of followers' },
  overloaded: {
    status: 429,
    definite: true,
    when: 'the node is handling too many requests; nothing was written',
  },
  headers_too_large: { status: 431, definite: true, when: 'the request headers are over their limit' },
  draining: { status: 503, definite: true, when: 'the node is shutting down' },
  not_open: {
    status: 503,
    definite: true,
    when: 'the leader has not finished its election, or a majority does not respond; names the missing nodes',
  },
  not_caught_up: {
    status: 503,
    definite: true,
    when: 'the node lags, and for example lacks the write in `min_version`; or a majority did not confirm a `linearizable` read',
  },
  storage_failed: { status: 503, definite: true, when: 'the store of the node has failed; nothing was written' },
  quorum_not_met: {
    status: 503,
    definite: false,
    when: 'the write was not committed in time, because too few followers confirmed it or the disk of the leader was slow; it can still be committed later',
  },
  deposed: {
    status: 503,
    definite: false,
    when: 'the node stopped being the leader while the request waited, because of a newer leader, a failed store or a shutdown',
  },
  internal: { status: 500, definite: false, when: 'a bug in kvctl; please report it' },
} as const satisfies Record<string, ErrorKind>;

/** Errors that only other nodes receive. */
export const INTERNAL_ERRORS = {
  stale_epoch: { status: 409, definite: false, when: 'the receiver promised a higher epoch' },
  wrong_lineage: { status: 409, definite: false, when: 'the receiver belongs to another cluster' },
  wrong_incarnation: { status: 409, definite: false, when: 'the receiver is not the data directory that was addressed' },
  not_in_epoch: { status: 409, definite: false, when: 'the receiver has not reached the epoch' },
} as const satisfies Record<string, ErrorKind>;

/** The exit codes of kvctl. The last three are those of k6. A KvctlError has its own. */
export const EXIT = {
  ok: 0,
  error: 1,
  usage: 2,
  violation: 3,
  notReady: 4,
  inconclusive: 5,
  threshold: 99,
  invalidScenario: 104,
  interrupted: 105,
} as const;

export const CLI_ERRORS = {
  usage: { exitCode: EXIT.usage },
  no_cluster: { exitCode: EXIT.error },
  cluster_differs: { exitCode: EXIT.error },
  cluster_busy: { exitCode: EXIT.error },
  other_server: { exitCode: EXIT.error },
  other_protocol: { exitCode: EXIT.error },
  port_taken: { exitCode: EXIT.error },
  node_failed: { exitCode: EXIT.error },
  unreachable: { exitCode: EXIT.error },
  io: { exitCode: EXIT.error },
  no_engine: { exitCode: EXIT.error },
  not_ready: { exitCode: EXIT.notReady },
  violation: { exitCode: EXIT.violation },
  inconclusive: { exitCode: EXIT.inconclusive },
  invalid_scenario: { exitCode: EXIT.invalidScenario },
  interrupted: { exitCode: EXIT.interrupted },
} as const;

/**
 * Exit code of a node whose port is already in use, so that the process that started it can choose another port. It is Linux' number for
 * EADDRINUSE, because sysexits.h has no code for this.
 */
export const NODE_EXIT_PORT_TAKEN = 98;

export type ApiErrorCode = keyof typeof API_ERRORS;
export type InternalErrorCode = keyof typeof INTERNAL_ERRORS;
export type CliErrorCode = keyof typeof CLI_ERRORS;
export type ErrorCode = ApiErrorCode | InternalErrorCode | CliErrorCode;

/** Facts about an error. The type is closed, so that a misspelt member does not compile. */
export type ErrorDetail = DecisiveDetail & { readonly [member in ReportedMember]?: unknown };

/** The members that are passed on to users and their programs, and that need no type here. */
type ReportedMember =
  // Of a request
  | ('url' | 'method' | 'path' | 'host' | 'got' | 'asked' | 'text' | 'bytes' | 'max_bytes' | 'message')
  // Of a key
  | ('key' | 'version' | 'expected' | 'min_version' | 'holds' | 'is_pending')
  // Of a node
  | ('node' | 'nodes' | 'node_id' | 'role' | 'phase' | 'epoch' | 'leader' | 'leader_url')
  | ('waiting' | 'waiting_for' | 'waiting_reads' | 'waiting_writes')
  // Of a quorum
  | ('followers' | 'follower_acks' | 'required' | 'recorded' | 'majority' | 'write_quorum' | 'k_min' | 'lossless_for_quorum')
  // Of a cluster, its files and its processes
  | ('name' | 'known' | 'original' | 'differences' | 'file' | 'log' | 'pid' | 'pids' | 'port' | 'exit_code')
  | ('command' | 'looked_for' | 'advice');

/** The members that decisions read, with the codes that have them. */
type DecisiveDetail = {
  /** The part of kvctl that this operating system lacks. */
  readonly feature?: string;
  /** `io`: the code of the system's error, and the state file that cannot be parsed. */
  readonly code?: string | null | undefined;
  readonly damaged?: string | undefined;
  /** `no_engine`: a command of Docker did not end in time. */
  readonly is_timed_out?: boolean;
  /** `not_open`: the promotion goes on after its timeout. */
  readonly goes_on?: boolean | undefined;
  /** `not_open`, `not_lossless`: the nodes that responded to a candidate. */
  readonly responders?: readonly string[] | undefined;
  /** `not_open`, `not_lossless`, `not_ready`: the nodes that are needed. `not_caught_up`: their number. */
  readonly missing?: readonly string[] | number | undefined;
  /** `not_lossless` of a database: the replicas that count for a safe promotion if they respond, and have not restarted. */
  readonly complete?: readonly string[] | undefined;
  /** `quorum_not_met`: the next leader may use the quorum that was refused. */
  readonly may_apply_later?: boolean | undefined;
  /** `key_not_found`: the newest write of the key that waits for its quorum. */
  readonly pending_version?: string | null | undefined;
  /** As in the response to a read. */
  readonly leader_silent_ms?: number | null | undefined;
  /** `method_not_allowed`: the header Allow. */
  readonly allow?: string | undefined;
  /** `unreachable`: why no response arrived. */
  readonly reason?: string | undefined;
  /** `unreachable`, `usage`: the HTTP status of a response that kvctl cannot use. */
  readonly status?: number | undefined;
  /** `not_ready`: fewer nodes run than a leader needs. */
  readonly lacks_majority?: boolean;
  /** `not_ready`: the nodes run, but none of them leads. */
  readonly is_leaderless?: boolean | undefined;
  /** `not_ready`: the nodes have started, but a partition keeps them from choosing a leader. */
  readonly is_partitioned?: boolean | undefined;
  /** `node_failed`, `not_ready`: no node of the cluster runs. */
  readonly is_stopped?: boolean | undefined;
  /** `usage`: the option of a cluster, and the setting of `--set`, whose value is wrong. */
  readonly option?: string | undefined;
  readonly setting?: string | undefined;
  /** `usage`: an argument was probably meant as the value of an option. */
  readonly is_stray_word?: boolean | undefined;
  /** Any error of `put --from`: the number of records that were acknowledged before the import ended. */
  readonly keys_written?: number | undefined;
  /** `usage`: kvctl does not recognise the API or the roles of a user's servers, which may be correct. */
  readonly is_unrecognised?: boolean | undefined;
  /** `node_failed`: the images of a submission did not build, a program ended or did not respond, or it was still starting. */
  readonly start?: 'build' | 'program' | 'slow' | undefined;
  /** `node_failed`: the last lines that Docker, Compose or a submission printed. */
  readonly output?: string | undefined;
  /** `node_failed`: Compose works, and rejects the files of a submission. */
  readonly is_rejected?: boolean | undefined;
  /** `node_failed`: only Compose 2 accepts the file. */
  readonly needs_newer_compose?: boolean | undefined;
};

export interface ErrorBody {
  readonly error: ApiErrorCode | InternalErrorCode;
  readonly message: string;
  readonly definite: boolean;
  readonly detail: ErrorDetail;
  /** Absent if it is the whole message. */
  readonly finding?: string;
  readonly next?: readonly (readonly EncodedStep[])[];
}

/** Without a `message`, an error shows its finding and its next steps as commands for the current cluster. */
export type ErrorText =
  | string
  | Advice
  | (Partial<Advice> & { readonly message: string; readonly outline?: ErrorOutline | undefined; readonly isDiagnosed?: boolean });

/** What an error says around the diagnosis of its cluster, if that explains it (cluster/inspect/diagnosed-error.ts). */
export interface ErrorOutline {
  /** What the cluster has lacked, if the code of the error does not show that. */
  readonly lacks?: 'leader' | 'followers';
  /** What has failed. By default the node that did not respond, if any. */
  readonly failure?: string;
  /** The quorum and the timeout that the failed write had in place of the cluster's. */
  readonly write?: { readonly quorum?: number | undefined; readonly timeout?: number | undefined };
  /** A more exact cause than that of the diagnosis. */
  readonly cause?: string;
  /** The last line, after the next step. */
  readonly afterwards?: string;
}

/** An error that is reported to a user or a client. Decisions read `code`, `detail` and `next`, and never its sentences. */
export class KvctlError extends Error implements Advice {
  readonly code: ErrorCode;
  readonly detail: ErrorDetail;
  readonly finding: string;
  readonly next: Plans;
  readonly outline: ErrorOutline | undefined;
  /** True if the message already has the cause and the next step, so that no diagnosis of the cluster replaces it. */
  readonly isDiagnosed: boolean;

  constructor(code: ErrorCode, text: ErrorText, detail: ErrorDetail = {}, cause?: unknown) {
    const parts: Exclude<ErrorText, string> = typeof text === 'string' ? { message: text } : text;
    super('message' in parts ? parts.message : formatAdvice(parts, currentCluster()), cause === undefined ? undefined : { cause });
    this.name = 'KvctlError';
    this.code = code;
    this.detail = detail;
    this.finding = parts.finding ?? this.message;
    this.next = parts.next ?? [];
    this.outline = 'outline' in parts ? parts.outline : undefined;
    this.isDiagnosed = 'isDiagnosed' in parts && parts.isDiagnosed === true;
  }

  /** Returns the error with a message that shows its next steps, or others instead, for this place. */
  shownAt(place: Place, next: Plans = this.next, isDiagnosed = this.isDiagnosed): KvctlError {
    if (next.length === 0 && this.next.length === 0) return this;
    const advice = { finding: this.finding, next };
    return new KvctlError(this.code, { ...advice, message: formatAdvice(advice, place), isDiagnosed }, this.detail, this.cause);
  }

  /** Returns true only if what was asked for certainly did not and will not happen. A promotion may go on after its timeout. */
  get definite(): boolean {
    return (kindOf(this.code)?.definite ?? false) && this.detail.goes_on !== true;
  }

  get status(): number {
    return kindOf(this.code)?.status ?? 500;
  }

  get exitCode(): number {
    return this.code in CLI_ERRORS ? CLI_ERRORS[this.code as CliErrorCode].exitCode : 1;
  }

  toBody(): ErrorBody {
    const { message, definite, detail, finding, next } = this;
    const advice = { ...(finding !== message && { finding }), ...(next.length > 0 && { next: encodePlans(next) }) };
    return { error: this.code as ApiErrorCode, message, definite, detail, ...advice };
  }
}

function kindOf(code: ErrorCode): ErrorKind | undefined {
  if (code in API_ERRORS) return API_ERRORS[code as ApiErrorCode];
  if (code in INTERNAL_ERRORS) return INTERNAL_ERRORS[code as InternalErrorCode];
  return undefined;
}

/** The errors of a node that does not lead, or does not yet. */
export const NOT_LEADING_ERRORS: ReadonlySet<string | null> = new Set(['not_leader', 'not_open', 'deposed', 'draining']);
