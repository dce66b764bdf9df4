/**
 * The life of a submission, a directory with a Compose file: it is started for the check, started again with other
 * settings, and finally everything is removed. Its nodes run in containers (compose/containers.ts) that can be reached only from this
 * machine. Its files are not changed.
 */

import { randomInt } from 'node:crypto';
import { isPortFree } from '../../../../cluster/drivers/ports.ts';
import { awakeNow } from '../../../../io/suspension.ts';
import { sleep, until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { fail, ok, type Result } from '../../../../lib/result.ts';
import type { Ms } from '../../../../lib/units.ts';
import { send } from '../api/connection.ts';
import { Containers } from '../compose/containers.ts';
import { removeProject } from '../compose/remove-project.ts';
import { asMapping, type YamlMapping } from '../compose/sandbox.ts';
import type { ComposeNode, PublishedPort } from '../compose/services.ts';
import { type ComposeSettings, type Variables, variablesOf } from '../compose/settings.ts';
import { abandonedProjects } from '../compose/submission-projects.ts';
import { failedStart } from '../grading-error.ts';
import type { LabNode, NodeControl, ProgramRun } from '../servers.ts';
import { type FileSettings, fileSettingsOf } from './file-settings.ts';
import { closedBetween, listeningText, listensAnywhere } from './listening.ts';
import type { ComposeStart } from './plan.ts';
import { planSubmission, type SubmissionOptions, type SubmissionPlan, type Tester } from './plan.ts';

/**
 * How long every node may take to answer after the start of its container, in ms, and how long if it does not listen yet, as slow
 * programs do.
 */
const READY_MS = 60_000;
const MAX_READY_MS = 240_000;
const POLL_MS = 200;
const RESPONSE_TIMEOUT_MS = 3_000;
/** A container that was seen restarting this many times is in a crash loop. */
const MAX_RESTARTS = 3;
const ENDED_STATES = ['exited', 'dead', 'restarting'];
/** The ports that the nodes get: none that systems give to outgoing connections, which could have taken it when a node is started again. */
const FIRST_PORT = 20_000;
const LAST_PORT = 32_000;
/** Nodes that the file does not publish get ports from here on in commands for the author. */
const FIRST_AUTHOR_PORT = 8001;
/** Any answer to this request shows that a node speaks HTTP. */
const PROBE_REQUEST = { method: 'GET', target: '/', body: null } as const;

export class Submission {
  readonly plan: SubmissionPlan;
  readonly settings: ComposeSettings;
  readonly control: NodeControl;
  readonly #containers: Containers;
  readonly #nodes: readonly ComposeNode[];
  /** Where the ports of the nodes are published now. */
  #failureOutput = '';
  #addresses: readonly (PublishedPort & Pick<ComposeNode, 'name'>)[] = [];
  /** The leader first, then those that are followers for certain; empty until all answer. */
  #peers: readonly LabNode[] = [];
  /** True if there may be something to remove. */
  #isInDocker = false;
  /** How long the nodes took to respond after their first start. */
  #firstStartMs: Ms = 0;
  readonly #signal: AbortSignal;

  private constructor(plan: SubmissionPlan, options: SubmissionOptions) {
    this.plan = plan;
    this.settings = plan.settings;
    this.#containers = new Containers(plan, options);
    this.#nodes = [plan.nodes.leader, ...plan.nodes.followers, ...plan.nodes.unlisted];
    this.#signal = options.signal;
    this.control = {
      stop: async (peers) => this.#containers.kill(this.#servicesOf(peers)),
      start: (peers) => this.#containers.startAgain(new Set(peers.map((peer) => this.#nodeOf(peer).service))),
      limitsReached: () => this.#containers.limitsReached(),
      outputOf: (peer, lines) => this.#containers.readOutput(this.#nodeOf(peer).service, lines),
    };
  }

  /** Reads the submission without running anything of it. Throws the errors of `planSubmission`. */
  static async open(root: string, options: SubmissionOptions): Promise<Submission> {
    return new Submission(await planSubmission(root, options), options);
  }

  get leader(): LabNode {
    const [leader] = this.#peers;
    if (leader === undefined) throw new Error('the submission is not up');
    return leader;
  }

  get followers(): readonly LabNode[] {
    return this.#peers.slice(1, 1 + this.plan.nodes.followers.length);
  }

  /** Services that look like followers though the leader's variables do not name them. */
  get unlisted(): readonly LabNode[] {
    return this.#peers.slice(1 + this.plan.nodes.followers.length);
  }

  /** Maps the URL at which a node runs now to the one at which its author reaches it, if the ports of `startFor` are published. */
  get addresses(): ReadonlyMap<string, string> {
    return new Map(this.#authorPorts().map(({ url, outside }) => [url, `http://127.0.0.1:${outside}`]));
  }

  /** Returns how the author starts the submission so that these nodes can be reached. */
  startFor(peers: readonly LabNode[]): ComposeStart {
    const missing = this.#authorPorts().filter(({ url, isPublished }) => !isPublished && peers.some((peer) => peer.url === url));
    const byService = Map.groupBy(missing, ({ service }) => service);
    const ports = [...byService].map(([service, some]) => [service, some.map(({ outside, inside }) => `${outside}:${inside}`)] as const);
    return { ...this.plan.start, leader: this.#nodeOf(this.leader).service, ports: Object.fromEntries(ports) };
  }

  /** Returns the port of the author's machine for each address: that of the file, or a free one. */
  #authorPorts() {
    const { published } = this.plan;
    const taken = new Set(published.map(({ outside }) => outside));
    return this.#addresses.map(({ service, inside, outside: currentPort }) => {
      const known = published.find((each) => each.service === service && each.inside === inside)?.outside;
      let outside = known ?? FIRST_AUTHOR_PORT;
      while (known === undefined && taken.has(outside)) outside += 1;
      taken.add(outside);
      return { service, inside, url: `http://127.0.0.1:${currentPort}`, outside, isPublished: known !== undefined };
    });
  }

  get fileSettings(): FileSettings {
    return fileSettingsOf(this.settings, this.#variablesOf(this.plan.nodes.leader));
  }

  get variables(): ReadonlySet<string> {
    return new Set(this.#variablesOf(this.leader).keys());
  }

  /**
   * Builds and starts everything, and waits until all nodes answer. Throws `node_failed`
   * with the output of the build or of the container.
   */
  async up(onLine: (line: string) => void): Promise<void> {
    await this.#assignPorts();
    await removeAbandoned();
    this.#isInDocker = true;
    await this.#containers.prepare(this.leaderImageAndNetworks.image, onLine);
    const services = [...new Set(this.#nodes.map(({ service }) => service))];
    await this.#containers.start(services, () => this.#assignPorts(), onLine);
    const startMs = awakeNow();
    this.#peers = await Promise.all(
      this.#nodes.map(async ({ name, service }): Promise<LabNode> => {
        const urls = this.#addresses.filter((each) => each.name === name).map(({ outside }) => `http://127.0.0.1:${outside}`);
        const found = await this.#waitForHttp(urls.map((url) => ({ name, url, container: service })));
        if (!found.ok) throw failedStart('program', found.message, this.#failureOutput);
        return { ...found.value, otherUrls: urls.filter((url) => url !== found.value.url) };
      }),
    );
    this.#firstStartMs = awakeNow() - startMs;
  }

  /** Chooses free ports of this machine for all ports of the nodes. */
  async #assignPorts(): Promise<void> {
    const candidates = this.#nodes.flatMap(({ name, service, ports }) => ports.map((inside) => ({ name, service, inside })));
    const free = await freePorts(candidates.length);
    this.#addresses = candidates.map((each, index) => ({ ...each, outside: free[index] as number }));
    for (const [service, addresses] of Map.groupBy(this.#addresses, (each) => each.service))
      this.#containers.service(service)['ports'] = addresses.map(({ inside, outside }) => `127.0.0.1:${outside}:${inside}`);
  }

  /**
   * Starts all nodes again without their data and volumes, and waits until they respond. A correct leader may number its writes from 1
   * after a start, and followers with earlier data would ignore them. Fails with its last output if a program does not take the values.
   *
   * @param leaderOnly environment variables in addition to those of the file
   * @param shared the same, which also go to the followers that have them in the file
   */
  async restart(leaderOnly: Variables, shared: Variables): Promise<Result<null>> {
    const [leader, ...others] = this.#peers as [LabNode, ...LabNode[]];
    this.#setVariables(leader, { ...leaderOnly, ...shared });
    for (const peer of others) {
      const given = this.#variablesOf(peer);
      this.#setVariables(peer, Object.fromEntries(Object.entries(shared).filter(([name]) => given.has(name))));
    }
    await this.#containers.reset();
    await this.#containers.copyFiles(this.leaderImageAndNetworks.image);
    try {
      await this.#containers.start(this.#servicesOf(this.#peers), () => sleep(5 * POLL_MS));
    } catch (error) {
      // Compose fails if a node ends on whose health another one depends.
      for (const node of this.#nodes)
        if (ENDED_STATES.includes((await this.#containers.find(node.service)).state))
          return fail(await this.#failureText(node, 'its container ended'));
      throw error;
    }
    // The leader comes first, because followers may wait for one that has ended.
    for (const peer of this.#peers) {
      const found = await this.#waitForHttp([peer], MAX_RESTARTS);
      if (!found.ok) return found;
    }
    return ok(null);
  }

  /** Restarts all nodes with the settings of their file. Throws `node_failed` if a program ends. */
  async startAfresh(): Promise<void> {
    const started = await this.restart({}, {});
    if (!started.ok) throw failedStart('program', started.message, this.#failureOutput);
  }

  limitsReached(): Promise<readonly string[]> {
    return this.#containers.limitsReached();
  }

  /** Returns the error of a node that stopped answering, with the limits that were reached and the last output of nodes that ended. */
  async whyUnreachable(error: KvctlError): Promise<KvctlError> {
    // A program that forks or allocates without end takes a while to reach its limit, and Docker takes a while to end its
    // processes.
    const poll = async () => {
      const reached = await this.limitsReached();
      const services = this.#nodes.map(({ service }) => service);
      const containers = (await this.#containers.list()).filter(({ service }) => services.includes(service));
      const ended = containers.filter(({ state }) => ENDED_STATES.includes(state));
      return reached.length > 0 || ended.length > 0 ? ended : null;
    };
    // If Docker is too busy to answer, the error itself still counts.
    const ended = await until(poll, { withinMs: READY_MS, everyMs: 5 * POLL_MS, signal: this.#signal }).catch(() => null);
    if (ended === null) return error;
    const ends = await Promise.all(
      ended.map(async ({ service }) => `${service} ended. Its last output:\n${await this.#containers.readOutput(service)}`),
    );
    return new KvctlError(error.code, [error.message, ...(await this.limitsReached()), ...ends].join('\n'), error.detail, error);
  }

  /**
   * Returns how many connections between the leader and its followers were closed within the last minute; null if an image has no
   * shell to ask.
   */
  async closedConnections(): Promise<number | null> {
    const { leader, followers } = this.plan.nodes;
    const tables = await Promise.all([leader, ...followers].map(({ service }) => this.#containers.exec(service, 'cat /proc/net/tcp*')));
    if (tables.includes('')) return null;
    const ports = followers.flatMap((follower) => follower.ports);
    const [ofLeader = '', ...ofFollowers] = tables;
    return closedBetween(ofLeader, ofFollowers, ports);
  }

  async hasProgram(program: string): Promise<boolean> {
    return (await this.#containers.exec(this.plan.nodes.leader.service, `command -v ${program}`)) !== '';
  }

  get leaderImageAndNetworks(): { readonly image: string; readonly networks: YamlMapping } {
    const { image, networks } = this.#containers.service(this.plan.nodes.leader.service);
    return { image: `${image}`, networks: Object.fromEntries(Object.keys(asMapping(networks)).map((name) => [name, null])) };
  }

  /** Runs a program that ends by itself beside the nodes, with the same restrictions, and removes its container. */
  runProgram(program: Omit<Tester, 'refused' | 'missingDependencies'>, withinMs: Ms): Promise<ProgramRun> {
    return this.#containers.run(program, this.leaderImageAndNetworks.image, withinMs);
  }

  async down(): Promise<void> {
    if (this.#isInDocker) await this.#containers.removeAll();
  }

  #variablesOf(peer: Pick<LabNode, 'name'>): ReadonlyMap<string, string> {
    return variablesOf(this.plan.sandboxed.document.services[this.#nodeOf(peer).service] ?? {});
  }

  /** Sets these variables beside those of the file. */
  #setVariables(peer: LabNode, variables: Variables): void {
    const service = this.#containers.service(this.#nodeOf(peer).service);
    service['environment'] = { ...Object.fromEntries(this.#variablesOf(peer)), ...variables };
  }

  #nodeOf({ name }: Pick<LabNode, 'name'>): ComposeNode {
    return this.#nodes.find((node) => node.name === name) as ComposeNode;
  }

  /** Returns the services of these nodes. Throws `node_failed` if others run in them, which would be stopped as well. */
  #servicesOf(peers: readonly LabNode[]): readonly string[] {
    const services = new Set(peers.map((peer) => this.#nodeOf(peer).service));
    const other = this.#nodes.find(({ name, service }) => services.has(service) && !peers.some((peer) => peer.name === name));
    if (other === undefined) return [...services];
    throw new KvctlError('node_failed', `${other.name} shares a container with others, so that no one of them can be stopped alone`);
  }

  /**
   * Returns the first of these addresses of one node that answers HTTP. Fails if its program ends. A program that restarts by
   * itself has ended once it was seen restarting `maxRestarts` times. Throws `node_failed` if it does not answer in
   * time.
   */
  async #waitForHttp(candidates: readonly LabNode[], maxRestarts = Infinity): Promise<Result<LabNode>> {
    const node = this.#nodeOf(candidates[0] as LabNode);
    const startMs = awakeNow();
    let restarts = 0;
    const poll = async (): Promise<Result<LabNode> | null> => {
      for (const peer of candidates)
        if ((await send(peer, PROBE_REQUEST, RESPONSE_TIMEOUT_MS, this.#signal)).status !== null) return ok(peer);
      const { state } = await this.#containers.find(node.service);
      // Some programs end and restart until the other nodes are up.
      if (state === 'restarting' && awakeNow() - startMs >= 2 * this.#firstStartMs) restarts += 1;
      const hasEnded = ['exited', 'dead'].includes(state) || restarts >= maxRestarts;
      return hasEnded ? fail(await this.#failureText(node, 'its container ended')) : null;
    };
    const wait = (withinMs: Ms) => until(poll, { withinMs, everyMs: POLL_MS, slowingToMs: 5 * POLL_MS, signal: this.#signal });
    for (let outcome = await wait(READY_MS); ; outcome = await wait(READY_MS / 4)) {
      if (outcome !== null) return outcome;
      // This updates `hasHitFatalLimit`.
      await this.limitsReached();
      const { where, mayStart } = this.#containers.hasHitFatalLimit ? { where: '', mayStart: false } : await this.#diagnoseSockets(node);
      const seconds = Math.round((awakeNow() - startMs) / 1000);
      if (mayStart && 1000 * seconds < MAX_READY_MS) continue;
      const what = `nothing spoke HTTP on its port ${node.ports.join(' or ')} for ${seconds} s${where}`;
      const slowHint = mayStart ? ', so it hangs, or this machine may be too slow for it' : '';
      throw failedStart(mayStart ? 'slow' : 'program', await this.#failureText(node, `${what}${slowHint}`), this.#failureOutput);
    }
  }

  /** Returns why no client can reach a node, as far as its sockets tell, and whether it may still be starting. */
  async #diagnoseSockets({ service, ports }: ComposeNode): Promise<{ readonly where: string; readonly mayStart: boolean }> {
    if ((await this.#containers.find(service)).state === 'restarting')
      return { where: ': its program ends and is started again, again and again', mayStart: false };
    const sockets = await this.#containers.exec(service, 'cat /proc/net/tcp*');
    if (sockets === '') return { where: ' (does it listen on 0.0.0.0?)', mayStart: true };
    return { where: listeningText(sockets, ports), mayStart: !listensAnywhere(sockets) };
  }

  /** What the last node that failed to start has printed. */
  get failureOutput(): string {
    return this.#failureOutput;
  }

  async #failureText({ name, service }: ComposeNode, what: string): Promise<string> {
    const output = await this.#containers.readOutput(service);
    this.#failureOutput = output;
    const facts = [`expected ${name} to answer, but ${what}`, ...(await this.limitsReached())];
    return `${facts.join('. ')}${output === '' ? '' : `. It said:\n${output}`}`;
  }
}

/** Removes what earlier checks left running because they were killed. The next check tries again what cannot be removed now. */
async function removeAbandoned(): Promise<void> {
  for (const project of await abandonedProjects())
    await removeProject(project).catch((error: unknown) => {
      if (!(error instanceof KvctlError)) throw error;
    });
}

async function freePorts(count: number): Promise<readonly number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    const port = randomInt(FIRST_PORT, LAST_PORT);
    if (await isPortFree(port)) ports.add(port);
  }
  return [...ports];
}
