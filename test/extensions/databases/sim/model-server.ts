/**
 * A model of one database server: its log, its role, its commits and its faults. test/extensions/databases/engine-cases.ts holds the model against
 * the real programs. It does not model the limits of the safety contract, such as MariaDB's semi-synchronous timeout.
 */
import type { Time } from '../../../../src/io/wait.ts';
import type { Prng } from '../../../../src/lib/prng.ts';
import type { Ms } from '../../../../src/lib/units.ts';

export const FLAVORS = ['postgres', 'mariadb', 'redis', 'etcd'] as const;
export type Flavor = (typeof FLAVORS)[number];

/** Logs share the objects of their records, so two logs that have the same record are equal up to it. */
export interface LogRecord {
  readonly epoch: number;
  readonly position: number;
  readonly index: number;
  /** Null for the record with which a primary opens. */
  readonly key: string | null;
}

interface Commit {
  readonly record: LogRecord;
  /** Null: the server's setting at the time of the acknowledgement. */
  readonly quorum: number | null;
  readonly end: (isAcknowledged: boolean) => void;
}

export class ModelError extends Error {}

export class ModelServer {
  readonly node: number;
  /** All that it has received. */
  log: LogRecord[] = [];
  applied = 0;
  /** `idle` is read-only, and does not replicate. */
  role: 'primary' | 'replica' | 'idle';
  isFenced = false;
  isHeld = false;
  quorum = 0;
  starts = 1;
  /** False from a start until it reaches a source. */
  hasConnected = false;
  /** The epoch of the source that has rejected its position; 0 if none has. */
  rejectedIn = 0;
  /** By replica: how many records it has acknowledged. */
  readonly acks = new Map<number, number>();
  state: 'running' | 'paused' | 'down' = 'running';
  /** A session holds a lock that the replay needs. */
  isBlocked = false;
  /** It cannot catch up until it gets new data. MariaDB's applier has failed, and PostgreSQL's primary has removed the log that it lacks. */
  isStuck = false;
  /** Why its log cannot be compared: it rejects queries while it starts or shuts down, or the primary has removed their common part. */
  incomparable: 'rejects' | 'unknown' | null = null;
  /** The logs that were set aside. */
  readonly copies: (readonly LogRecord[])[] = [];
  /** The longest extra time of a call, and the probability that its connection breaks. */
  trouble = { slowMs: 0, failure: 0 };
  /** When it last had a fault, or will end a slow call. */
  disturbedAt: Ms = 0;
  startedAt: Ms = 0;
  onChange = (): void => undefined;
  readonly #flavor: Flavor;
  readonly #time: Time;
  readonly #random: Prng;
  readonly #earlierLogs: (readonly LogRecord[])[] = [];
  #commits: Commit[] = [];
  #whenResumed: (() => void)[] = [];
  readonly #openCalls = new Set<(error: Error) => void>();
  #lastControlAt: Ms = 0;

  constructor(node: number, flavor: Flavor, time: Time, random: Prng) {
    this.node = node;
    this.#flavor = flavor;
    this.#time = time;
    this.#random = random;
    this.role = this.#roleAtStart(node === 0);
  }

  get id(): string {
    return `n${this.node + 1}`;
  }

  get isWritable(): boolean {
    return this.state !== 'down' && this.role === 'primary' && !this.isFenced;
  }

  get epoch(): number {
    return this.log.at(-1)?.epoch ?? 1;
  }

  has(record: LogRecord | undefined): boolean {
    return record === undefined || this.log[record.index] === record;
  }

  get hasReplayFailed(): boolean {
    return this.isStuck && this.#flavor === 'mariadb' && this.applied < this.log.length;
  }

  hasOnDisk(record: LogRecord): boolean {
    return [this.log, ...this.copies].some((log) => log[record.index] === record);
  }

  setAside(): void {
    this.copies.push([...this.log]);
  }

  hasEverHad(record: LogRecord): boolean {
    return this.has(record) || this.#earlierLogs.some((log) => log[record.index] === record);
  }

  isHealthySince(at: Ms): boolean {
    const { slowMs, failure } = this.trouble;
    return this.state === 'running' && !this.isBlocked && slowMs + failure === 0 && this.disturbedAt <= at;
  }

  /**
   * Runs the work on the server. A call can take effect long after its caller has given up, and can fail before or after its effect.
   * @param isOrdered true for the control connection, whose calls keep their order
   */
  call<T>(work: () => T | Promise<T>, isOrdered = true): Promise<T> {
    if (this.state === 'down') return Promise.reject(REFUSED);
    const { slowMs, failure } = this.trouble;
    const [now, chance] = [this.#time.now(), this.#random.next()];
    const at = Math.max(now + 0.2 + this.#random.next() + slowMs * this.#random.next() ** 3, isOrdered ? this.#lastControlAt : 0);
    if (isOrdered) this.#lastControlAt = at;
    if (slowMs > 0) this.disturbedAt = Math.max(this.disturbedAt, at);
    return new Promise<T>((resolve, reject) => {
      const execute = async (): Promise<T> => {
        if (chance < failure / 2) throw BROKEN;
        const result = work();
        this.advance();
        if (chance < failure) throw BROKEN;
        return result;
      };
      const arrive = (): void => {
        if (this.state === 'paused') this.#whenResumed.push(arrive);
        else if (this.#openCalls.delete(reject)) execute().then(resolve, reject);
      };
      this.#openCalls.add(reject);
      this.#time.after(at - now, arrive);
    });
  }

  append(key: string | null, epoch = this.epoch, position = (this.log.at(-1)?.position ?? 0) + 1): LogRecord {
    const record = { epoch, position, index: this.log.length, key };
    this.applied = this.log.push(record);
    return record;
  }

  /** MariaDB's `RESET MASTER`: the data stay, the positions begin again, and no replica receives anything across that point. */
  resetLog(): void {
    this.append(null, this.epoch, 0);
    this.disturb({});
  }

  /** Returns true if it has reset its log after this number of records. */
  hasResetAfter(records: number): boolean {
    return this.log.some(({ position, index }) => position === 0 && index >= records);
  }

  /** Resolves to null if the session ends before the quorum is met. */
  commit(key: string, quorum: number | null): Promise<LogRecord | null> {
    if (!this.isWritable) throw READ_ONLY;
    const record = this.append(key);
    return new Promise((resolve) => this.#commits.push({ record, quorum, end: (isMet) => resolve(isMet ? record : null) }));
  }

  /** Redis lets a WAIT go on, and the others end the sessions that wait. */
  fence(): void {
    this.isFenced = true;
    if (this.#flavor !== 'redis') this.endCommits();
  }

  endCommits(): void {
    for (const { end } of this.#commits.splice(0)) end(false);
  }

  /** Applies and acknowledges what is due. */
  advance(): void {
    if (this.state === 'running') {
      if (this.#flavor === 'redis' || !(this.isHeld || this.isBlocked || this.hasReplayFailed)) this.applied = this.log.length;
      this.#commits = this.#commits.filter(({ record, quorum, end }) => {
        const isMet = [...this.acks.values()].filter((count) => count > record.index).length >= (quorum ?? this.quorum);
        if (isMet) end(true);
        return !isMet;
      });
    }
    this.onChange();
  }

  replaceLog(log: readonly LogRecord[]): void {
    this.#earlierLogs.push(this.log);
    this.log = [...log];
    this.applied = log.length;
  }

  disturb(fault: Partial<Pick<ModelServer, 'state' | 'isBlocked' | 'isStuck' | 'trouble'>>): void {
    Object.assign(this, fault);
    this.disturbedAt = Math.max(this.disturbedAt, this.#time.now());
    if (this.state === 'running') for (const arrive of this.#whenResumed.splice(0)) arrive();
    this.advance();
  }

  kill(): void {
    for (const reject of this.#openCalls) reject(BROKEN);
    this.#openCalls.clear();
    this.#lastControlAt = 0;
    this.endCommits();
    // MariaDB discards its relay log.
    if (this.#flavor === 'mariadb') this.replaceLog(this.log.slice(0, this.applied));
    this.disturb({ state: 'down', isBlocked: false });
  }

  start(): void {
    this.role = this.#roleAtStart(this.role === 'primary');
    Object.assign(this, { isHeld: false, hasConnected: false, rejectedIn: 0, starts: this.starts + 1, startedAt: this.#time.now() });
    this.isFenced = true;
    this.disturb({ state: 'running' });
  }

  #roleAtStart(wasPrimary: boolean): ModelServer['role'] {
    if (this.#flavor === 'mariadb') return 'idle';
    return this.#flavor === 'postgres' && wasPrimary ? 'primary' : 'replica';
  }
}

const REFUSED = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });
const BROKEN = new Error('the connection broke');
const READ_ONLY = new ModelError('the server is read-only');
