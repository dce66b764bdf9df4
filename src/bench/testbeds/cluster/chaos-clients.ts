/**
 * Clients that send requests while faults happen, and record each request and its result in a history. Each client has one request at a
 * time, on one of a few keys. Every value is written only once, so that a read shows which write it saw.
 *
 * A request that certainly had no effect ends as `fail`: the node said so, or refused the connection. Any other failure ends as `info`,
 * which means that the request may take effect at any later time. The client then goes on under a new process id, as in Jepsen, because a
 * process has one operation at a time.
 *
 * Reads at followers may be stale. They are recorded in a history of their own, which local-reads.ts judges by other rules.
 */
import { closeSync, openSync, writeSync } from 'node:fs';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { formatEvent, type HistoryAction, type HistoryEvent } from '../../../history/event.ts';
import { sleep } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { Prng } from '../../../lib/prng.ts';
import type { WriteResponse } from '../../../store/api/api.ts';
import { plainSuccessIn } from '../../../store/api/plain-success.ts';
import { KvClient, type ReadOptions } from '../../../store/client/kv-client.ts';
import { isRefusedConnection } from '../../../store/client/response.ts';

export interface ClientLoad {
  readonly clients: number;
  readonly keys: number;
  /** The largest number of requests per second of all clients together. */
  readonly rate: number;
  readonly seed: number;
}

export const OPERATIONS = ['write', 'delete', 'read', 'linearizable read', 'local read'] as const;
export type OperationName = (typeof OPERATIONS)[number];

/** One request of a client and its result. Times count from the beginning of the load. */
export interface RequestOutcome {
  readonly operation: OperationName;
  readonly key: string;
  readonly atMs: number;
  readonly latencyMs: number;
  readonly outcome: RequestCompletion['type'];
  readonly error: string | null;
  /** Present for a write or a delete that the store has reported as successful, even if it was unreplicated, and so has failed. */
  readonly written?: Written | undefined;
}

type Written = Pick<WriteResponse, 'version' | 'node' | 'required'> & { readonly isUnreplicated?: boolean };

interface ClientsOptions extends ClientLoad {
  readonly leader: () => NodeAddress;
  readonly nodes: readonly NodeAddress[];
  readonly sendsLinearizableReads: boolean;
  readonly history: HistoryFile;
  /** The history of the reads at followers. */
  readonly localHistory: HistoryFile;
  /** Returns the time since the load began, in ms. */
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

/** Fractions of all requests, from 0 to 1. The rest are reads at the leader. */
const LOCAL_READ_FRACTION = 0.1;
const WRITE_FRACTION = 0.45;
/** Fraction of the reads at the leader that are linearizable: the leader asks a majority whether it still leads. */
const LINEARIZABLE_READ_FRACTION = 0.3;
/**
 * Fraction of deletes among the writes to the last key. No other key is deleted, because the checker in history/zones.ts needs each value
 * of a key to be written only once, and every delete writes the same value, null.
 */
const DELETE_FRACTION = 0.25;
/** Timeout of a request. It is longer than most faults and shorter than the quorum timeout of the nodes. */
const REQUEST_TIMEOUT_MS = 3_000;
/**
 * Pause after a request that failed. A write with unknown result stays possible for the rest of the history, and a history with too many
 * of them cannot be judged.
 */
const FAILURE_BACKOFF_MS = 150;

export class Clients {
  readonly outcomes: RequestOutcome[] = [];
  readonly #options: ClientsOptions;
  readonly #client = new KvClient({ timeoutMs: REQUEST_TIMEOUT_MS });
  readonly #operationPrng: Prng;
  readonly #keyPrng: Prng;
  #isStopping = false;
  #nextSlotMs = 0;
  #requestCount = 0;
  #running: Promise<unknown> | null = null;

  constructor(options: ClientsOptions) {
    this.#options = options;
    const prng = new Prng(options.seed).fork('clients');
    this.#operationPrng = prng.fork('operations');
    this.#keyPrng = prng.fork('keys');
  }

  begin(): void {
    this.#running = Promise.all(Array.from({ length: this.#options.clients }, (_, index) => this.#run(index)));
    // A full disk ends a client early. end() throws its error; until then it must not end the process.
    this.#running.catch(() => undefined);
  }

  /** Stops the clients, and returns when their last requests have ended. */
  async end(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
  }

  /** Reads every key at each of the nodes after all faults are over. By then followers must have the same data as the leader. */
  async readFinally(nodes: readonly NodeAddress[]): Promise<void> {
    const { keys, history } = this.#options;
    const leader = this.#options.leader();
    for (const node of nodes) {
      for (let index = 0; index < keys; index++) {
        const invocation: RequestInvocation = { process: `final-${node.id}`, f: 'read', key: `key${index}` };
        await this.#record(history, invocation, () => this.#read(node, invocation.key, node.id === leader.id ? 'committed' : 'local'));
      }
    }
  }

  async close(): Promise<void> {
    await this.#client.close();
  }

  async #run(index: number): Promise<void> {
    const { clients, signal } = this.#options;
    let processId = index;
    while (await this.#waitForSlot()) {
      const type = await this.#request(processId);
      if (type === 'info') processId += clients;
      if (type !== 'ok') await sleep(FAILURE_BACKOFF_MS, signal);
    }
  }

  /**
   * Waits until the rate allows another request. Returns false if the clients are to stop. Time without sending is not made up
   * for later.
   */
  async #waitForSlot(): Promise<boolean> {
    const { rate, nowMs, signal } = this.#options;
    const slotMs = Math.max(nowMs(), this.#nextSlotMs);
    this.#nextSlotMs = slotMs + 1000 / rate;
    await sleep(Math.max(0, slotMs - nowMs()), signal);
    return !this.#isStopping && !signal.aborted;
  }

  async #request(processId: number): Promise<RequestCompletion['type']> {
    const { keys, nodes, sendsLinearizableReads, history, localHistory, nowMs } = this.#options;
    const leader = this.#options.leader();
    const followers = nodes.filter(({ id }) => id !== leader.id);
    const requestNumber = this.#requestCount++;
    const key = `key${this.#keyPrng.fork(`${requestNumber}`).int(keys)}`;
    const requestPrng = this.#operationPrng.fork(`${requestNumber}`);
    const draw = requestPrng.next();
    const atMs = nowMs();
    let written: Written | undefined;
    const write = async (response: Promise<WriteResponse>): Promise<RequestCompletion> => {
      const { version, node, required } = await response.catch((error: unknown) => {
        const committed = error instanceof KvctlError ? plainSuccessIn(error.detail) : null;
        if (committed !== null) written = { ...committed, node: leader.id, required: 0 };
        throw error;
      });
      written = { version, node, required };
      return { type: 'ok', version, node };
    };
    const send = async (operation: OperationName, action: HistoryAction, call: () => Promise<RequestCompletion>, value?: string) => {
      const file = operation === 'local read' ? localHistory : history;
      const completion = await this.#record(file, { process: processId, f: action, key, value }, call);
      const error = completion.type === 'ok' ? null : completion.error;
      this.outcomes.push({ operation, key, atMs, latencyMs: nowMs() - atMs, outcome: completion.type, error, written });
      return completion.type;
    };
    const isLocalRead = draw < LOCAL_READ_FRACTION;
    const isLeaderRead = draw >= LOCAL_READ_FRACTION + WRITE_FRACTION;
    if (isLocalRead) {
      const node = followers[requestPrng.int(followers.length)] as NodeAddress;
      return send('local read', 'read', () => this.#read(node, key, 'local'));
    }
    if (isLeaderRead) {
      const isLinearizable = sendsLinearizableReads && requestPrng.next() < LINEARIZABLE_READ_FRACTION;
      if (isLinearizable) return send('linearizable read', 'read', () => this.#read(leader, key, 'linearizable'));
      return send('read', 'read', () => this.#read(leader, key, 'committed'));
    }
    const isLastOfSeveralKeys = keys > 1 && key === `key${keys - 1}`;
    const isDelete = isLastOfSeveralKeys && requestPrng.next() < DELETE_FRACTION;
    if (isDelete) return send('delete', 'delete', () => write(this.#client.del(leader.url, key)));
    const value = `v${requestNumber}`;
    return send('write', 'write', () => write(this.#client.put(leader.url, key, JSON.stringify(value))), value);
  }

  async #record(history: HistoryFile, invocation: RequestInvocation, call: () => Promise<RequestCompletion>): Promise<RequestCompletion> {
    history.invoke(invocation);
    const completion = await call().catch(completionForError);
    history.complete(invocation, completion);
    return completion;
  }

  async #read({ id, url }: NodeAddress, key: string, read: NonNullable<ReadOptions['read']>): Promise<RequestCompletion> {
    try {
      const { value, version, node } = await this.#client.get(url, key, { read });
      return { type: 'ok', value, version, node };
    } catch (error) {
      if (error instanceof KvctlError && error.code === 'key_not_found') return { type: 'ok', value: null, node: id };
      throw error;
    }
  }
}

function completionForError(error: unknown): RequestCompletion {
  if (!(error instanceof KvctlError)) throw error;
  return { type: error.definite || isRefusedConnection(error) ? 'fail' : 'info', error: error.code };
}

/** The beginning of an operation. Its completion repeats `process`, `f` (Jepsen's name for the action) and `key`. */
interface RequestInvocation extends Pick<HistoryEvent, 'process' | 'f' | 'key'> {
  /** The written value; undefined for other operations. */
  readonly value?: string | undefined;
}

type RequestCompletion =
  | { readonly type: 'ok'; readonly value?: unknown; readonly version?: string; readonly node: string }
  | { readonly type: 'fail' | 'info'; readonly error: string };

/**
 * Writes a history: one line before each request, and one after its response. Every line is written at once, so a crash loses at
 * most the last one.
 */
export class HistoryFile {
  readonly #file: number;
  readonly #clock: () => number;
  #index = 0;

  /** `clock` returns the time in ns. Throws the errors of the file system. */
  constructor(path: string, clock: () => number) {
    this.#file = openSync(path, 'a');
    this.#clock = clock;
  }

  invoke(invocation: RequestInvocation): void {
    this.#append(formatEvent({ index: this.#index, time: this.#clock(), type: 'invoke', ...invocation }));
  }

  complete({ process, f, key }: RequestInvocation, completion: RequestCompletion): void {
    this.#append(formatEvent({ index: this.#index, time: this.#clock(), process, f, key, ...completion }));
  }

  /** Records an action on the cluster. It is shown with the history but not judged. */
  mark(kind: string, text: string): void {
    this.#append(
      `${JSON.stringify({ index: this.#index, time: this.#clock(), process: 'nemesis', type: 'info', f: kind, value: text })}\n`,
    );
  }

  close(): void {
    closeSync(this.#file);
  }

  #append(line: string): void {
    writeSync(this.#file, line);
    this.#index += 1;
  }
}

/** Returns a monotonic clock that counts nanoseconds from now. It is exact for a hundred days. */
export function startClock(): () => number {
  const origin = process.hrtime.bigint();
  return () => Number(process.hrtime.bigint() - origin);
}
