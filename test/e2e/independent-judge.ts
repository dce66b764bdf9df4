/**
 * Records what the clients of real nodes were told, and reports contradictions. It imports nothing from `src`, so that a mistake in the
 * nodes or in kvctl's own checker cannot hide here, too. The rules are those of docs/protocol.md, "Writing" and "Reading":
 * - A committed read returns at least the newest version of its key that was acknowledged or read before it began.
 * - A version belongs to one key and one value, on every node and forever.
 * - In the end each key has at least its last acknowledged version, and a value that some client wrote.
 * - The value of a write that was definitely rejected is never seen.
 */

export interface Version {
  readonly epoch: number;
  readonly seq: number;
}

export interface SeenRow {
  readonly value: string | null;
  readonly version: Version;
}

interface KeyHistory {
  /** The oldest version that a committed read may return if it begins now; null if the key may be absent. */
  floor: Version | null;
  acknowledged: Version | null;
  readonly attempted: Set<string>;
  readonly rejected: Set<string>;
}

export class IndependentJudge {
  readonly violations: string[] = [];
  readonly #keys = new Map<string, KeyHistory>();
  /** `key = value` by version. */
  readonly #writes = new Map<string, string>();

  /** Call this before the write is sent. Every value is written once. */
  onAttempt(key: string, value: string): void {
    this.#history(key).attempted.add(value);
  }

  onAcknowledged(key: string, value: string, version: Version): void {
    const history = this.#history(key);
    this.#checkRow(key, value, version);
    history.acknowledged = newer(history.acknowledged, version);
    history.floor = newer(history.floor, version);
  }

  /** Call this if the response said that the write certainly has no effect. */
  onRejected(key: string, value: string): void {
    this.#history(key).rejected.add(value);
  }

  /** Call this before a committed read is sent, and the result with its response. Null stands for a key without a value. */
  beginRead(key: string): (row: SeenRow | null) => void {
    const history = this.#history(key);
    const { floor } = history;
    return (row) => {
      if (floor !== null && (row === null || isOlder(row.version, floor))) {
        this.violations.push(`${key}: a committed read returned ${format(row?.version)} after ${format(floor)}`);
      }
      if (row === null || row.value === null) return;
      this.#checkRow(key, row.value, row.version);
      history.floor = newer(history.floor, row.version);
    };
  }

  /** Checks the data of a node that must have every acknowledged write. */
  checkNode(node: string, rowOf: (key: string) => SeenRow | undefined): void {
    for (const [key, { acknowledged }] of this.#keys) {
      const row = rowOf(key);
      if (row !== undefined && row.value !== null) this.#checkRow(key, row.value, row.version);
      if (acknowledged !== null && (row === undefined || isOlder(row.version, acknowledged))) {
        this.violations.push(`${key} on ${node}: ${format(acknowledged)} was acknowledged, but the node has ${format(row?.version)}`);
      }
    }
  }

  #checkRow(key: string, value: string, version: Version): void {
    const { attempted, rejected } = this.#history(key);
    const write = `${key} = ${value.slice(0, 20)}`;
    if (!attempted.has(value)) this.violations.push(`${write} was never written, but has version ${format(version)}`);
    if (rejected.has(value)) this.violations.push(`${write} was rejected, but has version ${format(version)}`);
    const other = this.#writes.get(format(version)) ?? write;
    if (other !== write) this.violations.push(`version ${format(version)} is both ${other} and ${write}`);
    this.#writes.set(format(version), write);
  }

  #history(key: string): KeyHistory {
    const history = this.#keys.get(key) ?? { floor: null, acknowledged: null, attempted: new Set(), rejected: new Set() };
    this.#keys.set(key, history);
    return history;
  }
}

export function parseVersion(text: string): Version {
  const [epoch = Number.NaN, seq = Number.NaN] = text.split('.').map(Number);
  return { epoch, seq };
}

function isOlder(a: Version, b: Version): boolean {
  return a.epoch === b.epoch ? a.seq < b.seq : a.epoch < b.epoch;
}

function newer(a: Version | null, b: Version): Version {
  return a === null || isOlder(a, b) ? b : a;
}

function format(version: Version | undefined): string {
  return version === undefined ? 'nothing' : `${version.epoch}.${version.seq}`;
}
