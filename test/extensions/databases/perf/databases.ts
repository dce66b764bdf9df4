/**
 * Starts a primary and replicas of a real database for a benchmark. They are configured as `kvctl up --engine` does it, but replicate directly:
 * there is neither a gateway nor a link (src/extensions/databases/engines/gateway), whose work would be counted as the database's.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { resolveEntry } from '#entry';
import { choosePorts } from '../../../../src/cluster/drivers/ports.ts';
import type { NodePlan } from '../../../../src/cluster/spec/node-plan.ts';
import { DATABASES } from '../../../../src/extensions/databases/databases.ts';
import type { Engine } from '../../../../src/extensions/databases/engines/engine.ts';
import { EXEC_VARIABLE } from '../../../../src/extensions/databases/engines/exec.ts';
import type { EngineName } from '../../../../src/store/api/store.ts';

const READY_MS = 30_000;
const POLL_MS = 50;
const LOG_CHARACTERS = 1_000;
/** Lets every user of this machine in. */
const TRUST = 'host all,replication all 127.0.0.1/32 trust\n';

export interface Database {
  /** The port at which the primary takes clients. The replicas have the ports after it. */
  readonly port: number;
  readonly password: string;
  readonly pids: readonly number[];
}

export interface DatabaseOptions {
  readonly followers: number;
  readonly quorum: number;
  /** An empty one, for the data and logs. */
  readonly directory: string;
  /** The first of twice as many ports as there are nodes; by default, the first free ones. */
  readonly port?: number;
  /** Gets what ends the processes, as soon as there are any. */
  readonly onStarted: (stop: () => Promise<void>) => void;
}

export async function startDatabase(name: EngineName, options: DatabaseOptions): Promise<Database> {
  const { followers, quorum, directory, onStarted } = options;
  const count = followers + 1;
  const base = await choosePorts({ count: 2 * count, port: options.port ?? null, reserved: new Map() });
  const password = 'benchmark';
  const ports = Array.from({ length: count }, (_, index) => base + index);
  const linkPorts = ports.map((port) => (name === 'etcd' ? port + count : base));
  const nodes = ports.map((port, index): NodePlan => {
    const id = `n${index + 1}`;
    const environment = { PORT: `${port}`, LINK_PORT: `${linkPorts[index]}`, PEER_PORT: `${port + count}`, CLUSTER_TOKEN: password };
    const role = index === 0 ? 'leader' : 'follower';
    return { id, role, port, url: '', data_dir: join(directory, id), log: join(directory, `${id}.log`), environment };
  });
  const { prepare, commandOf } = DATABASES[name].server;
  await prepare(nodes, nodes[0] as NodePlan, { isManagedServer: () => true, isTemporary: true });
  // Checking the passwords of many connections takes longer than a measurement.
  if (name === 'postgres') for (const { data_dir } of nodes) writeFileSync(join(data_dir as string, 'pg_hba.conf'), TRUST);
  // Without a log Redis keeps its data in memory only, like the store of kvctl to which it is compared.
  const more = name === 'redis' ? ['--appendonly', 'no'] : [];
  const servers = nodes.map((node) => {
    const command = commandOf(node, nodes, true);
    return start(node.log, JSON.stringify({ ...command, args: [...command.args, ...more] }));
  });
  onStarted(async () => {
    await Promise.all(servers.map((server) => end(server, DATABASES[name].server.end.signal)));
  });
  const DatabaseEngine = await DATABASES[name].engine();
  const engine = new DatabaseEngine({ ports, linkPorts, password });
  try {
    await untilReady(engine, count, quorum);
  } catch (cause) {
    const [log = ''] = nodes.map(({ log }) => readFileSync(log, 'utf8').slice(-LOG_CHARACTERS));
    throw new Error(`expected ${name} to start; the log of its primary ends with:\n${log}`, { cause });
  } finally {
    engine.close();
  }
  return { port: base, password, pids: servers.map(({ pid }) => pid as number) };
}

function start(log: string, command: string): ChildProcess {
  const output = openSync(log, 'a');
  const environment = { PATH: process.env['PATH'], [EXEC_VARIABLE]: command };
  const server = spawn(process.execPath, [resolveEntry('cluster/engine/exec')], { env: environment, stdio: ['ignore', output, output] });
  closeSync(output);
  return server;
}

async function end(server: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (server.exitCode !== null || server.signalCode !== null) return;
  const ended = new Promise((resolve) => server.once('exit', resolve));
  server.kill(signal);
  await ended;
}

/** Returns when all replicas receive the primary's log, and each write waits for `quorum` of them. */
async function untilReady(engine: Engine, count: number, quorum: number): Promise<void> {
  const isReady = async () => {
    const hooks = { throwIfSuperseded: () => undefined, onDiscard: () => undefined };
    await engine.lead(0, { epoch: 1, quorum: 0, ...hooks });
    const replicas = Array.from({ length: count - 1 }, (_, index) => index + 1);
    for (const node of replicas) await engine.control?.maintain(node, { primary: 0, source: 0, epoch: 1 }, hooks);
    return (await Promise.all(replicas.map((node) => engine.status(node)))).every(({ isStreaming }) => isStreaming);
  };
  const deadline = performance.now() + READY_MS;
  for (let error: unknown; ; await delay(POLL_MS)) {
    const done = await isReady().catch((thrown: unknown) => {
      error = thrown;
      return false;
    });
    if (done) break;
    if (performance.now() > deadline) throw error ?? new Error('expected all replicas to follow the primary');
  }
  await engine.setQuorum?.(0, quorum);
}
