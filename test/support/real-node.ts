/**
 * Starts real nodes as processes on free ports, configured only by their environment.
 *
 * Unlike `kvctl up` it writes no state file and no logs, and the processes are not detached. A test can read what its nodes print, and
 * every node is ended when the test or its process ends.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compileCache, resolveEntry } from '#entry';
import { type NodeStatus, nodeStatus } from '../../src/store/api/api.ts';
import { DIALECT_HEADER, NATIVE } from '../../src/store/api/dialect-header.ts';
import { freePorts, until } from '../cluster/sandbox.ts';
import { killAtExit } from './kill-at-exit.ts';

const NODE = process.execPath;
/** The only variables that a node inherits. A stray PORT or DELAY of the shell would change what is tested. */
const INHERITED = ['PATH', 'HOME', 'TMPDIR', 'LANG'];
/** With compiled modules a node starts in half the processor time, as it does for `kvctl up`. */
const CACHE = compileCache(process.env);
const START_MS = 60_000;
const STATUS_MS = 2_000;
export const TOKEN = 'a token of this test'.replaceAll(' ', '-');

export type NodeEnvironment = Readonly<Record<string, string>>;

export interface Ended {
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** One node, which may be killed and started again. */
export class RealNode {
  readonly id: string;
  readonly port: number;
  readonly url: string;
  readonly environment: NodeEnvironment;
  /** Everything that the node has written to stdout and stderr, in all its runs. */
  output = '';
  readonly #prefix: readonly string[];
  #child: ChildProcess | null = null;
  #ended: Promise<Ended> = Promise.resolve({ exitCode: null, signal: null });

  /**
   * @param prefix a command that starts the node, e.g. a shell that sets a limit first
   * @param id the name in messages, if the environment has none
   */
  constructor(environment: NodeEnvironment, prefix: readonly string[] = [], id = environment.NODE_ID ?? 'n1') {
    this.environment = environment;
    this.id = id;
    this.port = Number(environment.PORT);
    this.url = `http://127.0.0.1:${this.port}`;
    this.#prefix = prefix;
  }

  get pid(): number {
    const pid = this.#child?.pid;
    if (pid === undefined) throw new Error(`${this.id} does not run`);
    return pid;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** Resolves when the present process ends. */
  get ended(): Promise<Ended> {
    return this.#ended;
  }

  /** The lines that the node logged at level warn or above. */
  get complaints(): string[] {
    return this.output.split('\n').filter((line) => /"level":[456]0/.test(line) || !/^(\{|$)/.test(line));
  }

  /** `more` holds variables for this start only. */
  start(more: NodeEnvironment = {}): void {
    const inherited = INHERITED.flatMap((name) => (process.env[name] === undefined ? [] : [[name, process.env[name]]]));
    const [command = NODE, ...args] = [...this.#prefix, NODE, '--disable-warning=ExperimentalWarning', resolveEntry('node/main')];
    const child = spawn(command, args, {
      env: { ...Object.fromEntries(inherited), ...(CACHE === null ? {} : { NODE_COMPILE_CACHE: CACHE }), ...this.environment, ...more },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.output += text;
      });
    }
    this.#child = killAtExit(child);
    this.#ended = new Promise((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (exitCode, signal) => resolve({ exitCode, signal }));
    });
  }

  /** Sends the signal, and returns how the process ended. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<Ended> {
    this.#child?.kill(signal);
    return this.#ended;
  }

  /** Returns null if the node does not answer. */
  status(): Promise<NodeStatus | null> {
    return new Promise((resolve) => {
      const call = request(`${this.url}/status`, { timeout: STATUS_MS, headers: { [DIALECT_HEADER]: NATIVE } }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (chunk: string) => {
          text += chunk;
        });
        response.on('end', () => resolve(nodeStatus.parse(JSON.parse(text))));
      });
      call.on('timeout', () => call.destroy());
      call.on('error', () => resolve(null));
      call.end();
    });
  }

  /** Waits until the status meets the condition. Fails with the node's output if the node ends or takes too long. */
  async reaches(what: string, isSo: (status: NodeStatus) => boolean): Promise<void> {
    const child = this.#child;
    let last: NodeStatus | null = null;
    const look = async () => {
      if (child !== null && (child.exitCode !== null || child.signalCode !== null)) throw new Error(`${this.id} ended:\n${this.output}`);
      last = await this.status();
      return last !== null && isSo(last);
    };
    await until(`${this.id} ${what}`, look, START_MS).catch((error: unknown) => {
      throw new Error(`${(error as Error).message}\n${JSON.stringify(last)}\n${this.output.slice(-4_000)}`);
    });
  }
}

/** A leader and its followers with data in one directory, which is removed when the object is disposed of. */
export class RealNodes implements AsyncDisposable {
  /** The leader is the first. */
  readonly nodes: readonly RealNode[];
  readonly directory: string;

  constructor(nodes: readonly RealNode[], directory: string) {
    this.nodes = nodes;
    this.directory = directory;
  }

  get leader(): RealNode {
    return this.nodes[0] as RealNode;
  }

  get followers(): readonly RealNode[] {
    return this.nodes.slice(1);
  }

  /** Starts all nodes, and returns when they are ready. */
  async start(): Promise<void> {
    for (const node of this.nodes) node.start();
    await this.isReady();
  }

  /** Waits until the leader accepts writes and all followers have caught up. */
  async isReady(): Promise<void> {
    await this.leader.reaches('is open and streams to all', ({ phase, replicas }) => {
      const isWhole = replicas.length === this.followers.length && replicas.every(({ link, is_up }) => link === 'stream' && is_up);
      return phase === 'open' && isWhole;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill()));
    rmSync(this.directory, { recursive: true, force: true });
  }
}

export interface RealClusterOptions {
  readonly followers: number;
  readonly quorum?: number;
  readonly store?: 'memory' | 'sqlite';
  /** Variables for every node. */
  readonly environment?: NodeEnvironment;
  /** Commands that start single nodes, by node id; see RealNode. */
  readonly prefix?: Readonly<Record<string, readonly string[]>>;
}

/** A leader, n1, and its followers, without delays unless the environment sets some. They do not run before they are started. */
export class RealCluster extends RealNodes {
  readonly token = TOKEN;

  static async plan({
    followers,
    quorum = followers,
    store = 'memory',
    environment = {},
    prefix = {},
  }: RealClusterOptions): Promise<RealCluster> {
    const base = await freePorts(followers + 1);
    const directory = mkdtempSync(join(tmpdir(), 'kvctl-nodes-'));
    const ids = Array.from({ length: followers + 1 }, (_, index) => `n${index + 1}`);
    const nodes = ids.map((id, index) => {
      const own = { NODE_ID: id, ROLE: index === 0 ? 'leader' : 'follower', PORT: `${base + index}`, DATA_DIR: join(directory, id) };
      const shared = {
        NODES: ids.map((each, at) => `${each}=http://127.0.0.1:${base + at}`).join(','),
        WRITE_QUORUM: `${quorum}`,
        STORE: store,
        DELAY: '0',
        SEED: '1',
        CLUSTER_TOKEN: TOKEN,
      };
      return new RealNode({ ...own, ...shared, ...environment }, prefix[id]);
    });
    return new RealCluster(nodes, directory);
  }

  /** Starts the nodes, and returns when the leader accepts writes and all followers have caught up. */
  static async start(options: RealClusterOptions): Promise<RealCluster> {
    const cluster = await RealCluster.plan(options);
    try {
      await cluster.start();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  follower(index = 0): RealNode {
    return this.followers[index] as RealNode;
  }
}
