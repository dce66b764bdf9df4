/** A model of a replica's connection to its source, through a link of the gateway. */
import type { Link } from '../../../../src/extensions/databases/engines/gateway/link.ts';
import type { Time } from '../../../../src/io/wait.ts';
import type { Ms } from '../../../../src/lib/units.ts';
import type { Flavor, LogRecord, ModelServer } from './model-server.ts';

const RECONNECT_MS: Ms = 250;

interface Stream {
  readonly source: ModelServer;
  readonly queue: { readonly record: LogRecord; dueAt: Ms }[];
  /** How many records the source has sent; null before the handshake. */
  sent: number | null;
  isHeld: boolean;
  frozenSince: Ms | null;
}

interface Ends {
  readonly replica: ModelServer;
  readonly source: () => ModelServer;
  /** Called whenever a source is able to send, before it has accepted or rejected the replica's position. */
  readonly onSend: (source: ModelServer) => void;
}

export class ModelLink implements Link {
  delayMs: Ms = 0;
  loss = 0;
  isCut = false;
  isDelaySkipped = false;
  readonly blocked = 0;
  readonly chunks = 0;
  readonly busyWaitMs = 0;
  readonly remainingDelayMs = 0;
  admits = async (): Promise<boolean> => true;
  readonly #ends: Ends;
  readonly #flavor: Flavor;
  readonly #time: Time;
  #stream: Stream | null = null;
  #isOrderedFrozen = false;
  /** The start of the replica whose connection is under way. A new process does not wait for that of an earlier one. */
  #connectingStart: number | null = null;

  constructor(ends: Ends, flavor: Flavor, time: Time) {
    this.#ends = ends;
    this.#flavor = flavor;
    this.#time = time;
  }

  /** Null unless the handshake is complete. */
  get source(): ModelServer | null {
    return this.#stream?.sent == null ? null : this.#stream.source;
  }

  get isHeld(): boolean {
    return this.#stream?.isHeld ?? false;
  }

  seed(): void {}

  setHeld(isHeld: boolean): void {
    if (this.#stream !== null) this.#stream.isHeld = isHeld;
  }

  get isFrozen(): boolean {
    return (this.#stream?.frozenSince ?? null) !== null;
  }

  /** Like the proxy, it freezes only the present connection, whose records keep the rest of their delays. */
  setFrozen(isFrozen: boolean): void {
    if (isFrozen === this.#isOrderedFrozen) return;
    this.#isOrderedFrozen = isFrozen;
    const [stream, now] = [this.#stream, this.#time.now()];
    if (stream === null) return;
    const frozenMs = now - (stream.frozenSince ?? now);
    stream.frozenSince = isFrozen ? now : null;
    for (const queued of frozenMs > 0 ? stream.queue : []) {
      queued.dueAt += frozenMs;
      this.#time.after(Math.max(0, queued.dueAt - now) + 1, () => this.advance());
    }
  }

  reset(): void {
    this.#stream?.source.acks.delete(this.#ends.replica.node);
    this.#stream = null;
  }

  /** Does what has become possible. */
  advance(): void {
    const { replica } = this.#ends;
    const isServed = !(replica.isStuck && this.#flavor === 'postgres');
    const wantsLog = isServed && replica.state !== 'down' && replica.role === 'replica' && replica.rejectedIn === 0;
    if (this.#stream !== null && !(wantsLog && this.#serves(this.#stream.source))) this.reset();
    const stream = this.#stream;
    if (replica.state !== 'running') return;
    if (stream === null) {
      // A standby of PostgreSQL connects only when it has replayed what it has.
      const isReplaying = this.#flavor === 'postgres' && replica.applied < replica.log.length;
      if (wantsLog && !isReplaying && this.#connectingStart !== replica.starts) void this.#connect();
      return;
    }
    if (this.isCut || (this.loss === 1 && !this.isDelaySkipped) || stream.isHeld || this.isFrozen) return;
    if (stream.source.state === 'running') this.#send(stream);
    this.#deliver(stream);
  }

  /** True if only a primary serves its log, which replaces a differing one. */
  get #overwrites(): boolean {
    return this.#flavor === 'redis' || this.#flavor === 'etcd';
  }

  #serves({ state, role }: ModelServer): boolean {
    return state !== 'down' && (!this.#overwrites || role === 'primary');
  }

  async #connect(): Promise<void> {
    const { replica, source } = this.#ends;
    const { starts } = replica;
    this.#connectingStart = starts;
    await this.#time.delay(1);
    if ((await this.admits()) && replica.starts === starts)
      this.#stream = { source: source(), queue: [], sent: null, isHeld: false, frozenSince: null };
    this.advance();
    await this.#time.delay(RECONNECT_MS);
    if (this.#connectingStart === starts) this.#connectingStart = null;
    this.advance();
  }

  #send(stream: Stream): void {
    const { source } = stream;
    this.#ends.onSend(source);
    if (stream.sent === null && !this.#shakeHands(source)) return this.reset();
    stream.sent ??= this.#ends.replica.log.length;
    // A replica of MariaDB serves only what it has applied.
    const end = this.#flavor === 'mariadb' ? source.applied : source.log.length;
    if (stream.sent >= end || source.hasResetAfter(stream.sent)) return;
    const delayMs = this.delayMs + 1;
    for (const record of source.log.slice(stream.sent, end)) stream.queue.push({ record, dueAt: this.#time.now() + delayMs });
    stream.sent = end;
    this.#time.after(delayMs, () => this.advance());
  }

  /** Returns false if the source rejects the replica. */
  #shakeHands(source: ModelServer): boolean {
    const { replica } = this.#ends;
    replica.hasConnected = true;
    // This stands for the copy of the source's files.
    if (replica.log.length === 0 && source.hasResetAfter(0)) replica.replaceLog(source.log.slice(0, source.applied));
    if (source.has(replica.log.at(-1)) && !source.hasResetAfter(replica.log.length)) return true;
    if (this.#overwrites) replica.replaceLog(source.log);
    if (this.#flavor === 'mariadb') replica.rejectedIn = source.epoch;
    return this.#overwrites;
  }

  #deliver({ source, queue, sent }: Stream): void {
    if (sent === null) return;
    const { replica } = this.#ends;
    for (let [next] = queue; next !== undefined && (this.isDelaySkipped || next.dueAt <= this.#time.now()); [next] = queue) {
      replica.log.push(next.record);
      queue.shift();
    }
    if (source.acks.get(replica.node) === replica.log.length) return;
    source.acks.set(replica.node, replica.log.length);
    replica.advance();
    source.advance();
  }
}
