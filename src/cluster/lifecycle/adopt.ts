/**
 * Turns a copied directory of a cluster into a separate cluster, with its own ports, token and name in Docker. The original stays
 * as it is. state/location.ts recognises copies.
 *
 * Members of etcd store each other's addresses, and no option changes them. So a copy of etcd has the ports of the original, and
 * only one of the two can run.
 */

import { randomBytes } from 'node:crypto';
import { dirname } from 'node:path';
import { thisMachine } from '../../io/process.ts';
import { traitsOf } from '../../traits/traits.ts';
import { busyPorts, choosePorts, portTaken } from '../drivers/ports.ts';
import { driverOf } from '../drivers/select-driver.ts';
import { planCluster } from '../spec/node-plan.ts';
import { DEFAULT_BASE_PORT, portCount } from '../spec/spec.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { inodeOf } from '../state/location.ts';
import { withLock } from '../state/lock.ts';
import { clusterPaths } from '../state/paths.ts';
import { readCopy, writeState } from '../state/state-file.ts';
import type { LifecycleOptions } from './options.ts';
import { freeProject, reservedPorts, stoppedNodes } from './prepare.ts';

export interface AdoptOptions extends LifecycleOptions {
  /** The port of n1. By default, a free block is chosen that no cluster in this state directory or in that of the original has. */
  readonly port?: number | undefined;
}

/** Changes nothing unless the cluster is a copy. Throws `port_taken`, and what the driver throws. */
export async function adopt(name: string, { home, port, engines, signal, onStep }: AdoptOptions): Promise<void> {
  const paths = clusterPaths(name, home);
  const lock = { doing: 'kvctl up', signal, onStep };
  await withLock(paths.lock, lock, () =>
    withLock(paths.portsLock, lock, async () => {
      const found = readCopy(paths);
      if (found === null) return;
      // The Compose project, the owning process and the gateway's process are those of the original, so the copy must not keep them.
      const { project: _, owner: _owner, gateway: _gateway, ...copied } = found.state;
      // The directory of a cluster is HOME/clusters/NAME.
      const originalHome = dirname(dirname(found.original));
      // The first argument names a cluster to leave out. In the original's state directory, the ports of all clusters are avoided.
      const reserved = new Map([...reservedPorts(null, originalHome), ...reservedPorts(name, paths.home)]);
      // `storesPorts` is true for etcd, whose data name the ports of the other members.
      const basePort = traitsOf(copied.spec.store).storesPorts
        ? await keepPorts(copied)
        : await choosePorts({ count: portCount(copied.spec), port: port ?? null, reserved });
      const spec = { ...copied.spec, port: basePort };
      // A database keeps its token, because the token is also the password that is stored in its data.
      const token = traitsOf(spec.store).hasGateway ? copied.token : randomBytes(24).toString('hex');
      const project = spec.target === 'compose' ? await freeProject(paths) : paths.project;
      const plan = planCluster(spec, spec.port, { ...paths, project }, token);
      const driver = await driverOf(spec, engines);
      await driver.adopt(plan, found.state);
      const adopted: ClusterState = {
        ...copied,
        ...(spec.target === 'compose' ? { project } : {}),
        token,
        spec,
        machine: thisMachine(),
        inode: inodeOf(paths.directory),
        data_root: plan.data_root,
        nodes: stoppedNodes(plan),
      };
      writeState(paths, adopted);
    }),
  );
}

/** Throws `port_taken` while the original runs. */
async function keepPorts({ nodes, spec }: Pick<ClusterState, 'nodes' | 'spec'>): Promise<number> {
  const first = nodes[0]?.port ?? DEFAULT_BASE_PORT;
  const [taken] = await busyPorts(first, portCount(spec));
  if (taken !== undefined) throw portTaken(taken, 'stop the original cluster, whose ports a copy of etcd needs');
  return first;
}
