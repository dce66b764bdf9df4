/** Sends requests to the gateway of a simulation, as its routes do, and reports them to the checker. */
import type { Gateway } from '../../../../src/extensions/databases/engines/gateway/gateway.ts';
import type { KvctlError } from '../../../../src/lib/errors.ts';
import type { NetworkRequest, NodeStatus, PromoteRequest, PromoteResponse } from '../../../../src/store/api/api.ts';
import type { Checker, Request } from './checker.ts';
import type { ModelCluster } from './model-cluster.ts';
import type { ModelServer } from './model-server.ts';

const NEVER_ABORTED = new AbortController().signal;

export class Client {
  lastError: KvctlError | null = null;
  #frozenGateway: Gateway | null = null;
  readonly #cluster: ModelCluster;
  readonly #checker: Checker;
  readonly #log: (line: string) => void;
  #writes = 0;
  /** The application's connection, which stays with its server until that or the gateway ends. */
  #session: { readonly server: ModelServer; readonly starts: number; readonly gateway: Gateway } | null = null;

  constructor(cluster: ModelCluster, checker: Checker, log: (line: string) => void) {
    this.#cluster = cluster;
    this.#checker = checker;
    this.#log = log;
  }

  async write(): Promise<boolean> {
    const [key, node] = [`k${++this.#writes}`, this.#cluster.primary.node];
    const write = { key, value: '1', quorum: null, timeoutMs: null, ifVersion: null };
    const result = await this.#send({ name: `put ${key}`, key }, node, (gateway) => gateway.write(node, write));
    if (result !== null) this.#checker.writeAcknowledged(key, result.quorum);
    return result !== null;
  }

  /** Writes to a server itself, through the leader's port. */
  async writeAsApplication(): Promise<void> {
    const { gateway, primary, flavor } = this.#cluster;
    if (gateway === null || flavor === 'etcd') return;
    if (this.#session?.gateway !== gateway || this.#session.starts !== this.#session.server.starts) {
      if (!(await gateway.admitsClient(primary.node))) return;
      this.#session = { server: primary, starts: primary.starts, gateway };
    }
    const [key, { server }] = [`a${++this.#writes}`, this.#session];
    // Without WAIT, nothing protects a write to a deposed Redis that resumes before it gets its fence.
    const waitedFor = (): number => Math.max(this.#checker.quorum, Number(server !== this.#cluster.primary));
    const commit = () => this.#cluster.commit(server, key, flavor === 'redis' ? waitedFor() : server.quorum);
    const record = await server.call(commit, false).catch(() => null);
    if (record === null || gateway !== this.#cluster.gateway) this.#session = null;
    else this.#checker.writeAcknowledged(key, 0);
    this.#log(`${key} on ${server.id}: ${record === null ? 'failed' : 'ok'}`);
  }

  status(node: number): Promise<NodeStatus | null> {
    return this.#send({ name: `status of n${node + 1}`, isRead: true }, node, (gateway) => gateway.status(node));
  }

  async setQuorum(quorum: number): Promise<void> {
    await this.#send({ name: `quorum ${quorum}`, quorum }, this.#cluster.primary.node, (gateway) => gateway.setQuorum(quorum));
  }

  async promote(node: number, body: PromoteRequest): Promise<PromoteResponse | null> {
    const { dry_run: isRead = false, force: isForced = false } = body;
    const request: Request = { name: `promote n${node + 1}`, isRead, isForced, ...(!isRead && { candidate: node, quorum: body.quorum }) };
    const acknowledged = [...this.#checker.acknowledged];
    const response = await this.#send(request, node, (gateway) => gateway.promote(node, body));
    if (response === null) return null;
    request.reportsForce = response.forced;
    this.#checker.checkVerdict(response, acknowledged);
    return response;
  }

  changeNetwork(node: number, request: NetworkRequest): void {
    const { gateway } = this.#cluster;
    if (gateway === null) return;
    this.#checker.checkNetwork(node, gateway.networkOf(node), 'settings stay');
    try {
      gateway.changeNetwork(node, request);
    } catch {
      return this.#checker.checkNetwork(node, gateway.networkOf(node), 'refusal');
    }
    this.#checker.networkChanged(node, request);
    this.#checker.checkNetwork(node, gateway.networkOf(node), 'settings stay');
  }

  setFrozen(isFrozen: boolean): void {
    const { gateway, links } = this.#cluster;
    if (gateway === null) return;
    // A connection that began during a freeze is not frozen.
    const isChange = !isFrozen || gateway !== this.#frozenGateway;
    gateway.setFrozen(isFrozen);
    this.#frozenGateway = isFrozen ? gateway : null;
    for (const [node, link] of links.entries()) {
      const isRight = !isChange || link.source === null || link.isFrozen === isFrozen;
      this.#checker.must(isRight, 'in force', `the link of n${node + 1} is ${link.isFrozen ? '' : 'not '}frozen`);
    }
  }

  async catchUp(turnsHoldOn: boolean): Promise<void> {
    const { primary, servers } = this.#cluster;
    const last = primary.log.findLast((record) => this.#checker.acknowledged.has(record));
    const followers = await this.#send({ name: 'catch-up' }, primary.node, (gateway) => {
      if (turnsHoldOn) gateway.turnHoldOn();
      return gateway.catchUp(500, NEVER_ABORTED);
    });
    if (followers === null) return;
    this.#checker.isHoldOn ||= turnsHoldOn;
    // A forced promotion may have given the write up meanwhile.
    if (!this.#cluster.primary.has(last)) return;
    for (const server of servers.filter(({ id }) => followers.some(({ node, state }) => node === id && state === 'applied')))
      this.#checker.must(last === undefined || server.hasEverHad(last), 'in force', `${server.id} has caught up, and lacks ${last?.key}`);
  }

  /** Returns null after an error, and if the gateway is down. */
  async #send<T>(request: Request, node: number, call: (gateway: Gateway) => Promise<T>): Promise<T | null> {
    const { gateway } = this.#cluster;
    if (gateway === null) return null;
    try {
      const result = await this.#checker.begin(request, () => call(gateway));
      if (gateway !== this.#cluster.gateway) return null;
      this.#checker.end(request, 'done');
      this.#log(`${request.name}: ok`);
      return result;
    } catch (thrown) {
      this.lastError = gateway.servers.translateError(node, thrown);
      const { code, message, definite } = this.lastError;
      this.#checker.end(request, definite ? 'refused' : 'unknown');
      this.#checker.must(code !== 'internal', 'response', `${request.name}: ${code === 'internal' && (thrown as Error).stack}`);
      this.#log(`${request.name}: ${code}: ${message}`);
      return null;
    }
  }
}
