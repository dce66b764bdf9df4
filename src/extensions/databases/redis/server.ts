/** How the servers of Redis are configured and started. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { makePrivateDirectory } from '../../../io/private-files.ts';
import { applicationPassword } from '../engines/application.ts';
import { findProgram } from '../engines/programs.ts';
import type { Server, ServerNode } from '../engines/server.ts';
import { accountSettings } from './accounts.ts';

export const redisServer: Server = {
  prepare: async (nodes) => {
    for (const node of nodes) {
      makePrivateDirectory(dataDirOf(node));
      writeFileSync(
        join(dataDirOf(node), 'redis.conf'),
        redisConfiguration(node, applicationPassword(`${node.environment['CLUSTER_TOKEN']}`)),
        { mode: 0o600 },
      );
    }
  },
  commandOf: (node) => ({ file: findProgram('redis'), args: [join(dataDirOf(node), 'redis.conf')], user: null, stdin: null }),
  dataIn: 'appendonlydir',
  end: { signal: 'SIGTERM', graceMs: Number.POSITIVE_INFINITY },
  // A replica ignores the signal while it writes the copy that it has received.
  shutdown: { signal: 'SIGTERM' },
  image: 'redis:8',
  serviceOf: (node) => ({
    // The shell puts the password into the configuration, so that no command line shows it. The image's entrypoint loads its
    // modules, such as JSON and search, but only for the command `redis-server`.
    command: ['sh', '-c', `exec docker-entrypoint.sh redis-server - <<END\n${redisConfiguration(node, '$APPLICATION_PASSWORD')}END`],
    user: 'redis',
    directory: dataDirOf(node),
  }),
};

/** It has the password, so other users must not be able to read it. A command line would be visible to all users. */
function redisConfiguration(node: ServerNode, password: string): string {
  const { PORT, LINK_PORT, CLUSTER_TOKEN } = node.environment;
  return `${[
    'bind 127.0.0.1',
    `port ${PORT}`,
    ...accountSettings(`${CLUSTER_TOKEN}`, password),
    // Every server starts as a replica, so that it takes no write before the gateway has made it the primary.
    `replicaof 127.0.0.1 ${LINK_PORT}`,
    `dir ${JSON.stringify(dataDirOf(node))}`,
    'save ""',
    'appendonly yes',
    'appendfsync everysec',
    // By default a replica that joins waits for others to join with it, and the first writes wait with it.
    'repl-diskless-sync no',
    // By default a replica connects again if its primary is silent for a minute, which would end a hold or a freeze. This is a year.
    'repl-timeout 31536000',
    // By default a primary that is told to end waits for its replicas, for up to 10 s.
    'shutdown-timeout 0',
  ].join('\n')}\n`;
}

function dataDirOf(node: ServerNode): string {
  return node.data_dir as string;
}
