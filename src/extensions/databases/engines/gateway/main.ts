/**
 * Starts the gateway of a cluster whose data a real database keeps, and runs it until it is told to end. The driver in src/extensions/databases/engines/drivers
 * starts it with its settings in the environment, before any process of the engine. The exit code is 98 if a port is in use.
 */

import { dirname } from 'node:path';
import { type Log, openLog } from '../../../../io/log.ts';
import { SYSTEM_TIME, sleep } from '../../../../io/wait.ts';
import { NODE_EXIT_PORT_TAKEN } from '../../../../lib/errors.ts';
import { parseNetworkVariables } from '../../../../lib/network-variables.ts';
import { setInvocation } from '../../../../lib/suggested-command.ts';
import { NUMBER_SETTINGS } from '../../../../store/api/settings.ts';
import type { EngineName } from '../../../../store/api/store.ts';
import type { Settings } from '../../../../traits/database-settings.ts';
import { DATABASES } from '../../databases.ts';
import type { EngineOptions, Roles } from '../engine.ts';
import { Gateway } from './gateway.ts';
import { type OwnsPort, ownersIn, processesIn } from './owners.ts';
import { openRecords } from './records.ts';
import { RolePort, type RolePorts } from './role-port.ts';
import { createServers } from './routes.ts';
import { createLinks } from './wiring.ts';

const HOST = '127.0.0.1';
const LOG_POLL_MS = 50;

/**
 * Makes the two ports for applications, which follow the roles. One leads to the present primary. The other leads to the first follower
 * that runs, or else to the primary. A cluster without followers has only one port number, so both roles then use the same `RolePort`.
 */
function rolePortsOf(
  roles: () => Roles,
  { ports }: EngineOptions,
  [leaderPort = 0, replicaPort = 0]: readonly number[],
  ownsPort: OwnsPort,
): RolePorts {
  const isManagedServer = (port: number): boolean => ownsPort(ports.indexOf(port), port);
  const primary = (): number[] => ports.filter((_, node) => node === roles().primary);
  const followers = (): number[] => ports.filter((_, node) => node !== roles().primary);
  const leader = new RolePort(leaderPort, primary, isManagedServer);
  return {
    leader,
    replica: replicaPort === leaderPort ? leader : new RolePort(replicaPort, followers, isManagedServer, primary),
  };
}

async function main(): Promise<void> {
  const requireEnv = (name: string): string => {
    const value = process.env[name];
    if (value === undefined) throw new Error(`expected ${name} in the environment: the gateway is started by kvctl`);
    return value;
  };
  const portsFromEnv = (name: string) => requireEnv(name).split(',').map(Number);
  const members = requireEnv('NODES').split(',').map(parseMember);
  const cluster = process.env['MANAGED_CLUSTER'] ?? 'default';
  // The gateway's messages suggest commands, which need the option -n to select any cluster but the default one.
  if (cluster !== 'default') setInvocation({ clusterOptionFor: () => ` -n ${cluster}` });
  const log = openLog(() => 'gateway', 'info');
  const ports = portsFromEnv('ENGINE_PORTS');
  const linkPorts = portsFromEnv('LINK_PORTS');
  const token = requireEnv('CLUSTER_TOKEN');
  // The file in which the gateway records the primary, its epoch and the quorum.
  const termFile = requireEnv('TERM_FILE');
  const quorum = Number(requireEnv('WRITE_QUORUM'));
  const records = openRecords(termFile, members.length, quorum);
  const stateFile = requireEnv('STATE_FILE');
  // `ownsPort` returns false if an unrelated program has taken the port of a server.
  const ownsPort = ownersIn(stateFile);
  const isManagedServer = (node: number) => ownsPort(node, ports[node] as number);
  const isTemporary = process.env['IS_TEMPORARY'] === 'true';
  const onCopy = (node: number, directory: string): void => log.warn({ directory }, `the data of ${members[node]?.id} were set aside`);
  const settings = JSON.parse(process.env['GIVEN_SETTINGS'] ?? '{}') as Settings;
  const options = { ports, linkPorts, password: token, settings, isManagedServer, dataRoot: dirname(termFile), isTemporary, onCopy };
  const name = requireEnv('ENGINE') as EngineName;
  const EngineClass = await DATABASES[name].engine();
  const engine = new EngineClass(options);
  const roles = (): Roles => gateway.roles;
  const links = createLinks(engine, { ports, linkPorts, peerPorts: portsFromEnv('PEER_PORTS') }, roles, ownsPort);
  const rolePorts = DATABASES[name].application === undefined ? null : rolePortsOf(roles, options, portsFromEnv('ROLE_PORTS'), ownsPort);
  const lossAndCuts = parseNetworkVariables(
    process.env,
    members.map(({ id }) => id),
  );
  if (!lossAndCuts.ok) throw new Error(lossAndCuts.message);
  const config = {
    engine: name,
    members,
    quorum,
    lineage: requireEnv('LINEAGE'),
    delay: requireEnv('DELAY'),
    lossAndCuts: lossAndCuts.value,
    seed: Number(requireEnv('SEED')),
    settings,
    quorumTimeoutMs: NUMBER_SETTINGS.QUORUM_TIMEOUT_MS.default,
  };
  const gateway = new Gateway(config, { engine, links, records, time: SYSTEM_TIME, processes: processesIn(stateFile), log, halt });
  // While no replica ran, the replica's port has led applications to the primary. Those connections end now.
  gateway.onReplicaStart = () => rolePorts?.replica.endFallbacks();
  await Promise.all(links.map((link) => link.open()));
  // Without followers, both roles have the same port, which must be opened only once.
  const distinctRolePorts = new Set(rolePorts === null ? [] : [rolePorts.leader, rolePorts.replica]);
  for (const port of distinctRolePorts) {
    port.admits = (server) => gateway.admitsClient(ports.indexOf(server));
    await port.open();
  }
  const servers = createServers(gateway, { token, log, rolePorts, cluster: process.env['MANAGED_CLUSTER'] ?? null });
  const listen = (server: (typeof servers)[number], index: number): Promise<void> =>
    new Promise((resolve, reject) => {
      const port = Number(new URL(members[index]?.url ?? '').port);
      server.once('error', reject).listen(port, HOST, resolve);
    });
  await Promise.all(servers.map(listen));
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(0));
  log.info({ engine: config.engine, url: members[0]?.url }, 'listening');
  gateway.start();
  await logOpening(gateway, log);
}

/** Parses an entry of `NODES`, such as `n1=http://127.0.0.1:7001`. */
function parseMember(entry: string): { id: string; url: string } {
  const separator = entry.indexOf('=');
  return { id: entry.slice(0, separator), url: entry.slice(separator + 1) };
}

/** Logs each new reason why the primary is closed, until it opens for the first time. */
async function logOpening(gateway: Gateway, log: Log): Promise<void> {
  let logged: string | null = null;
  while (gateway.whyClosed !== null) {
    const reason = gateway.whyClosed;
    if (reason !== logged) log.warn({ reason, node: gateway.servers.idOf(gateway.roles.primary) }, 'the primary takes no writes yet');
    logged = reason;
    await sleep(LOG_POLL_MS);
  }
  log.info('the primary takes writes');
}

function halt(error: NodeJS.ErrnoException): never {
  process.stderr.write(`kvctl gateway: ${error.message}\n`);
  process.exit(error.code === 'EADDRINUSE' ? NODE_EXIT_PORT_TAKEN : 1);
}

main().catch(halt);
