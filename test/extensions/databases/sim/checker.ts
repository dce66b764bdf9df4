/** Judges a simulated gateway by its responses and by the model servers. It shares no code and no state with the gateway. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Ms } from '../../../../src/lib/units.ts';
import type { NetworkRequest, NetworkResponse, NodeStatus, PromoteResponse } from '../../../../src/store/api/api.ts';
import type { ModelCluster } from './model-cluster.ts';
import type { LogRecord, ModelServer } from './model-server.ts';

export const RULES = {
  'one primary': 'at most one primary takes writes',
  'no loss': 'no acknowledged write is lost without force',
  'safe verdict': 'if a response calls a promotion safe, each acknowledged write is on a node whose data it uses',
  'same verdict': 'in an unchanged state, a dry run and its promotion have the same verdict',
  'on disk': 'each acknowledged write is in some node or copy, unless a fault has destroyed it',
  'no early log': 'before a promotion is committed, no other replica receives the log of a node that has diverged',
  'no overwrite': 'no standby of PostgreSQL receives a log that differs from its own, which would damage its files',
  diagnosis: 'a write succeeds if the diagnosis finds nothing',
  'settings stay': 'an acknowledged setting stays',
  'in force': 'what the API reports is in force',
  refusal: 'a refused request changes nothing',
  'pure reads': 'reading the status changes nothing',
  recovery: 'when the faults end, the cluster opens, or its advice opens it',
  response: 'every request gets a response in time, and none is an internal error',
} as const;

export interface Violation {
  readonly rule: keyof typeof RULES;
  readonly message: string;
}

export interface Request {
  readonly name: string;
  readonly isRead?: boolean;
  readonly isForced?: boolean;
  /** The quorum that it sets, or the key that it writes. */
  readonly quorum?: number | undefined;
  readonly key?: string;
  /** The node that it promotes. */
  readonly candidate?: number;
  /** `unknown`: it may have taken effect, or may still. */
  outcome?: 'done' | 'refused' | 'unknown';
  /** For a promotion: the log of its candidate when the term was saved, and whether its response admitted a loss. */
  promoted?: { readonly epoch: number; readonly log: readonly LogRecord[] };
  reportsForce?: boolean;
}

export class Checker {
  violation: Violation | null = null;
  /** By node, as acknowledged. A pair such as `0 2` is cut. */
  readonly network: { readonly links: { delay: string; loss: number }[]; readonly cuts: Set<string> };
  isHoldOn = false;
  readonly acknowledged = new Set<LogRecord>();
  readonly #cluster: ModelCluster;
  readonly #current = new AsyncLocalStorage<Request>();
  readonly #requests: Request[] = [];
  /** For each open request, those that ran at the same time. */
  readonly #overlaps = new Map<Request, Request[]>();
  #possibleQuorums: Set<number>;
  /** By node: the records that an older copy has removed since its last promotion. */
  readonly #removed: Set<LogRecord>[];
  /** Records whose loss the gateway could not detect. */
  readonly #undetectable = new Set<LogRecord>();
  /** The nodes to which the gateway has sent a fence, and no order to lead since. */
  readonly #fenced = new Set<number>();
  /** Records whose last copy a fault has removed. */
  readonly #destroyed = new Set<LogRecord>();
  /** The records with which primaries began a new log. */
  readonly #resets: LogRecord[] = [];
  #epoch = 1;
  /** For a gateway that writes the term before its last promotion back. */
  #undoPromotion = (): void => undefined;

  constructor(cluster: ModelCluster, quorum: number) {
    this.#cluster = cluster;
    this.#possibleQuorums = new Set([quorum]);
    this.#removed = cluster.servers.map(() => new Set());
    this.network = { links: cluster.servers.map(() => ({ delay: '0', loss: 0 })), cuts: new Set() };
  }

  get openRequests(): readonly Request[] {
    return [...this.#overlaps.keys()];
  }

  /** The highest quorum that may be in force. */
  get quorum(): number {
    return Math.max(...this.#possibleQuorums, ...this.openRequests.map(({ quorum = 0 }) => quorum % this.#cluster.servers.length));
  }

  must(condition: unknown, rule: Violation['rule'], message: string): void {
    if (!condition) this.violation ??= { rule, message };
  }

  /** All that the gateway does on behalf of the request is attributed to it, also after the response. */
  begin<T>(request: Request, send: () => T): T {
    this.#requests.push(request);
    for (const others of this.#overlaps.values()) others.push(request);
    this.#overlaps.set(request, [...this.openRequests]);
    return this.#current.run(request, send);
  }

  end(request: Request, outcome: NonNullable<Request['outcome']>): void {
    const others = this.#overlaps.get(request);
    if (others === undefined) return;
    this.#overlaps.delete(request);
    request.outcome = outcome;
    if (request.quorum === undefined || outcome === 'refused') return;
    const rivals = others.flatMap((other) => (other.outcome === 'done' || other.outcome === 'unknown' ? (other.quorum ?? []) : []));
    this.#possibleQuorums = new Set([request.quorum, ...(outcome === 'done' ? rivals : this.#possibleQuorums)]);
  }

  gatewayCrashed(): void {
    for (const request of this.openRequests) this.end(request, 'unknown');
  }

  sent(call: string, node: number): void {
    this.#changed(`${call} of n${node + 1}`);
    if (call === 'fence') this.#fenced.add(node);
    if (call === 'lead') this.#fenced.delete(node);
    // PostgreSQL's fence is a setting of its quorum.
    if (call === 'write' || call === 'quorum')
      this.must(!this.#fenced.has(node), 'one primary', `a ${call} was sent to n${node + 1} after its fence`);
  }

  /** Call it whenever a link carries a log, so that the rules also hold between two steps. */
  receives(replica: ModelServer, source: ModelServer): void {
    const { primary, flavor, raft } = this.#cluster;
    if (raft !== null) return;
    const what = `${replica.id} receives the log of ${source.id}`;
    // The candidate of a forced promotion may choose the log of another node.
    const isCandidate = this.openRequests.some(({ candidate }) => candidate === replica.node);
    const hasDiverged = source.epoch === this.#epoch && haveForked(source, primary);
    this.must(isCandidate || !hasDiverged, 'no early log', `${what}, while ${primary.id} is the primary`);
    this.must(flavor !== 'postgres' || !haveForked(replica, source), 'no overwrite', what);
  }

  saved(file: string): void {
    this.#changed(`the file ${file}`);
    const { term, primary } = this.#cluster;
    const request = this.#current.getStore();
    if (term.epoch === this.#epoch || request === undefined) return;
    const isUndone = term.epoch < this.#epoch;
    this.#epoch = term.epoch;
    if (isUndone) return this.#undoPromotion();
    const removed = new Set(this.#removed[primary.node]);
    this.#undoPromotion = () => {
      delete request.promoted;
      this.#removed[primary.node] = removed;
    };
    request.promoted = { epoch: term.epoch, log: primary.log.slice(0, primary.isStuck ? primary.applied : undefined) };
    // A candidate that is down has had no chance to show what it lacks.
    if (primary.state !== 'down') this.#removed[primary.node]?.clear();
  }

  #changed(what: string): void {
    const request = this.#current.getStore();
    this.must(!request?.isRead, 'pure reads', `${request?.name} changed ${what}`);
  }

  restored(server: ModelServer, before: readonly LogRecord[]): void {
    for (const record of before) if (!server.has(record)) this.#removed[server.node]?.add(record);
  }

  logReset(primary: ModelServer): void {
    this.#resets.push(primary.log.at(-1) as LogRecord);
  }

  /** Call it after a fault, with the log that the server had. */
  damaged(before: readonly LogRecord[]): void {
    for (const record of before) if (!this.#isOnDisk(record)) this.#destroyed.add(record);
  }

  checkDisks(): void {
    for (const record of this.acknowledged)
      this.must(this.#isOnDisk(record) || this.#destroyed.has(record), 'on disk', `no node or copy has ${record.key}`);
  }

  #isOnDisk(record: LogRecord): boolean {
    return this.#cluster.servers.some((server) => server.hasOnDisk(record));
  }

  /** A primary with an older copy is compared only with the replicas that respond, and have not diverged before. */
  opened(server: ModelServer): void {
    const resets = this.#resets.filter(({ epoch }) => epoch === this.#epoch);
    const witnesses = this.#cluster.servers.filter(
      (other) => other.isHealthySince(server.startedAt) && resets.every((reset) => other.has(reset)),
    );
    for (const record of this.#removed[server.node] ?? [])
      if (!server.has(record) && !witnesses.some((other) => other.has(record))) this.#undetectable.add(record);
    if (server === this.#cluster.primary && server.epoch === this.#epoch) this.#checkLog(server);
  }

  /** @param copies on how many followers the response claims the write to be */
  writeAcknowledged(key: string, copies: number): void {
    const { records, servers } = this.#cluster;
    const record = records.get(key) as LogRecord;
    this.acknowledged.add(record);
    const holders = servers.filter((server) => server.hasEverHad(record)).length;
    this.must(holders > copies, 'in force', `${key} was acknowledged with quorum ${copies}, and reached ${holders} nodes`);
  }

  networkChanged(node: number, { nodes = {} }: NetworkRequest): void {
    for (const [id, { is_partitioned: isCut, ...link }] of Object.entries(nodes)) {
      for (const { node: other } of this.#cluster.servers.filter((each) => each.id === id || (id === '*' && each.node !== node))) {
        Object.assign(this.network.links[other] ?? {}, link);
        if (isCut !== undefined) this.network.cuts[isCut ? 'add' : 'delete'](pairOf(node, other));
      }
    }
  }

  checkNetwork(node: number, { nodes }: NetworkResponse, rule: Violation['rule']): void {
    for (const [id, { delay, loss, is_partitioned: isCut }] of Object.entries(nodes)) {
      const other = Number(id.slice(1)) - 1;
      const expected = JSON.stringify({ ...this.network.links[other], isCut: this.network.cuts.has(pairOf(node, other)) });
      const reported = JSON.stringify({ delay, loss, isCut });
      this.must(reported === expected, rule, `n${node + 1} reports ${reported} for ${id}, instead of ${expected}`);
    }
  }

  /** Checks the servers and links that have had no fault and no request since a time. */
  checkAtRest(since: Ms): void {
    const { servers, links, primary, raft } = this.#cluster;
    // An election may be under way.
    if (raft !== null && !(raft.hasLeader && servers.every(({ disturbedAt }) => disturbedAt <= since))) return;
    for (const server of servers.filter((each) => each !== primary && each.isHealthySince(since))) {
      const { id, node } = server;
      this.must(!server.isWritable, 'one primary', `${id} takes writes beside ${primary.id}`);
      const [link, setting] = [links[node], this.network.links[node]];
      const isCut = this.network.cuts.has(pairOf(node, primary.node));
      this.must(link?.isCut === isCut, 'in force', `the link of ${id} lacks its cut`);
      // A link gets its loss and its delay only when its replica streams.
      if (server.isStuck || link?.source !== primary || isCut || !primary.isHealthySince(since) || !primary.isWritable) continue;
      this.must(link.loss === setting?.loss, 'in force', `the link of ${id} has the loss ${link.loss}, instead of ${setting?.loss}`);
      if (link.loss > 0) continue;
      const delay = `${link.isDelaySkipped ? 0 : link.delayMs}`;
      this.must(delay === setting?.delay, 'in force', `the link of ${id} has the delay ${delay}, instead of ${setting?.delay}`);
      const isHeld = this.#cluster.flavor === 'redis' ? link.isHeld : server.isHeld;
      this.must(isHeld || !this.isHoldOn, 'in force', `${id} is not held`);
    }
  }

  checkStatusAtRest({ leader, epoch, phase, write_quorum: quorum }: NodeStatus): void {
    const { primary, term, flavor } = this.#cluster;
    this.must(leader === primary.id && epoch === term.epoch, 'in force', `the term of ${leader} is not in the file`);
    this.must(this.#possibleQuorums.has(quorum), 'settings stay', `the quorum is ${quorum}, instead of ${[...this.#possibleQuorums]}`);
    if (phase === 'looking') this.must(!primary.isWritable, 'in force', `${primary.id} is outdated, and takes writes`);
    if (phase !== 'open' || this.#cluster.raft?.hasLeader === false) return;
    this.must(primary.isWritable, 'in force', `${primary.id} is open, and takes no writes`);
    this.must(flavor === 'redis' || primary.quorum === quorum, 'in force', `the server has quorum ${primary.quorum}, and not ${quorum}`);
    this.#checkLog(primary);
  }

  #checkLog(primary: ModelServer): void {
    for (const record of this.acknowledged)
      this.must(primary.has(record) || this.#mayBeLost(record), 'no loss', `${primary.id} is open, and lacks ${record.key}`);
  }

  /** @param records those that were acknowledged before the request */
  checkVerdict({ node, forced, dry_run: isDryRun, responders, log }: PromoteResponse, records: readonly LogRecord[]): void {
    if (forced) return;
    const sources = log === undefined ? responders : [log.source];
    const ids = isDryRun ? sources : [node];
    const used = this.#cluster.servers.filter(({ id }) => ids.includes(id));
    // A fault may have removed a record since the node responded.
    const lacked = records.find((record) => !this.#mayBeLost(record) && !used.some((server) => server.hasEverHad(record)));
    this.must(lacked === undefined, 'safe verdict', `the promotion of ${node} is called safe, and ${lacked?.key} is not on ${ids}`);
  }

  checkRefusals(): void {
    for (const { name, outcome, promoted, key = '' } of this.#requests)
      if (outcome === 'refused') this.must(!promoted && !this.#cluster.records.has(key), 'refusal', `${name} was refused, and took effect`);
  }

  #mayBeLost(record: LogRecord): boolean {
    const givesUp = ({ isForced, reportsForce = true, promoted }: Request): boolean =>
      isForced === true && reportsForce && promoted !== undefined && record.epoch < promoted.epoch && !promoted.log.includes(record);
    return this.#undetectable.has(record) || this.#requests.some(givesUp);
  }
}

/** Returns true if each log has a record that the other lacks. */
function haveForked(a: ModelServer, b: ModelServer): boolean {
  return !a.has(b.log.at(-1)) && !b.has(a.log.at(-1));
}

function pairOf(a: number, b: number): string {
  return [a, b].sort().join(' ');
}
