/** How the members of etcd are configured and started. */
import { makePrivateDirectory } from '../../../io/private-files.ts';
import { electionTimeoutMs } from '../../../traits/database-settings.ts';
import { findProgram } from '../engines/programs.ts';
import type { Server, ServerNode } from '../engines/server.ts';

export const etcdServer: Server = {
  prepare: async (nodes) => {
    for (const node of nodes) makePrivateDirectory(dataDirOf(node));
  },
  commandOf: (node, all, isFirst) => ({ file: findProgram('etcd'), args: etcdOptions(node, all, isFirst), user: null, stdin: null }),
  dataIn: 'member/wal',
  // A leader first hands over, and waits ten seconds for a member that ends as well. What it has acknowledged is on disk.
  end: { signal: 'SIGTERM', graceMs: 1_500 },
  image: 'gcr.io/etcd-development/etcd:v3.6.13',
  serviceOf: (node, all, isFirst) => ({
    command: ['/usr/local/bin/etcd', ...etcdOptions(node, all, isFirst)],
    directory: dataDirOf(node),
  }),
};

/** The members find each other at their links. The gateway gives them a password when they run. */
export function etcdOptions(node: ServerNode, all: readonly ServerNode[], isFirst: boolean): string[] {
  const local = (port: string | undefined) => `http://127.0.0.1:${port}`;
  const { PORT, LINK_PORT, PEER_PORT } = node.environment;
  return [
    `--name=${node.id}`,
    `--data-dir=${dataDirOf(node)}`,
    `--listen-client-urls=${local(PORT)}`,
    `--advertise-client-urls=${local(PORT)}`,
    `--listen-peer-urls=${local(PEER_PORT)}`,
    `--initial-advertise-peer-urls=${local(LINK_PORT)}`,
    `--initial-cluster=${all.map(({ id, environment }) => `${id}=${local(environment['LINK_PORT'])}`).join(',')}`,
    // It counts only for a member without data. One that lost them is taken in by the others (engines/drivers/reseed.ts), which
    // need not all be there.
    `--initial-cluster-state=${isFirst ? 'new' : 'existing'}`,
    '--strict-reconfig-check=false',
    // Web pages must not reach it by a name of their own.
    '--host-whitelist=127.0.0.1',
    // By default it lets the pages of all web sites read its answers. This is its own address.
    `--cors=${local(PORT)}`,
    // The password is as random as a key, so that slow hashing would protect nothing.
    '--bcrypt-cost=4',
    // By default, etcd keeps every version of every key, and takes no more writes when its file is full: its manual suggests at
    // most 8 GB. Reading all keys page by page takes less than these minutes, and needs the versions of its beginning.
    '--auto-compaction-mode=periodic',
    '--auto-compaction-retention=5m',
    '--quota-backend-bytes=8589934592',
    `--election-timeout=${electionTimeoutMs(node.environment)}`,
    // The default since etcd 3.5. Without it, a follower that returns with a higher term makes a healthy leader step down.
    '--pre-vote=true',
  ];
}

function dataDirOf(node: ServerNode): string {
  return node.data_dir as string;
}
