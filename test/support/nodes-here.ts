/**
 * Starts nodes within this process, with real sockets. That takes milliseconds, and `npm run test:mutants` can tell which mistakes in them a test notices.
 * Use `RealCluster` where a node is killed or paused.
 */
import type { Middleware } from 'koa';
import { onTestFinished } from 'vitest';
import { startNode } from '../../src/store/node/node.ts';
import { configOf } from './node-config.ts';
import { type NodeEnvironment, RealCluster, type RealClusterOptions, RealNode } from './real-node.ts';

export interface NodeHere {
  /** Ends the node as SIGTERM does. Returns its exit code. */
  stop(): Promise<number>;
}

export async function startNodeHere({ environment }: RealNode, middleware: readonly Middleware[] = []): Promise<NodeHere> {
  const ended = Promise.withResolvers<number>();
  const node = await startNode(configOf({ LOG_LEVEL: 'fatal', ...environment }), ended.resolve, middleware);
  return {
    stop: async () => {
      await node.shutDown('the end of the test');
      return ended.promise;
    },
  };
}

/** Returns when the leader accepts writes and all followers have caught up. */
export async function startHere(options: RealClusterOptions, middleware: readonly Middleware[] = []): Promise<RealCluster> {
  const cluster = await RealCluster.plan(options);
  const nodes: NodeHere[] = [];
  for (const node of cluster.nodes) nodes.push(await startNodeHere(node, middleware));
  const removeFiles = cluster[Symbol.asyncDispose].bind(cluster);
  cluster[Symbol.asyncDispose] = async () => {
    await Promise.all(nodes.map((node) => node.stop()));
    await removeFiles();
  };
  await cluster.isReady();
  return cluster;
}

/** Nodes that a test starts and stops one by one. They end with the test. */
export class NodesHere {
  readonly cluster: RealCluster;
  readonly #running = new Map<string, NodeHere>();

  private constructor(cluster: RealCluster) {
    this.cluster = cluster;
  }

  static async plan(options: RealClusterOptions): Promise<NodesHere> {
    const nodes = new NodesHere(await RealCluster.plan(options));
    onTestFinished(async () => {
      await Promise.all([...nodes.#running.keys()].map((id) => nodes.stop(id)));
      await nodes.cluster[Symbol.asyncDispose]();
    });
    return nodes;
  }

  nodeOf(id: string): RealNode {
    const node = this.cluster.nodes.find((each) => each.id === id);
    if (node === undefined) throw new Error(`the cluster has no node ${id}`);
    return node;
  }

  /** Stops the node if it runs, and starts it with further variables. An empty one is removed. */
  async start(id: string, more: NodeEnvironment = {}): Promise<void> {
    const node = this.nodeOf(id);
    await this.stop(id);
    const variables = Object.entries({ ...node.environment, ...more }).filter(([, value]) => value !== '');
    this.#running.set(id, await startNodeHere(new RealNode(Object.fromEntries(variables))));
    await node.reaches('answers', () => true);
  }

  async startAll(): Promise<void> {
    for (const { id } of this.cluster.nodes) await this.start(id);
    await this.cluster.isReady();
  }

  async stop(id: string): Promise<void> {
    await this.#running.get(this.nodeOf(id).id)?.stop();
    this.#running.delete(id);
  }
}
