/**
 * How the servers of MariaDB are configured and started. Each one starts read-only and follows no other; the engine gives it its
 * role (roles.ts). An empty replica gets the files of a primary that starts with it, and otherwise replays the primary's whole log.
 */

import { existsSync, realpathSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { makePrivateDirectory, removePath, replaceFile } from '../../../io/private-files.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { databaseSettingsIn } from '../../../traits/database-settings.ts';
import { mariadb } from '../../../traits/descriptors/mariadb.ts';
import { applicationPassword } from '../engines/application.ts';
import { findProgram } from '../engines/programs.ts';
import type { Server, ServerNode } from '../engines/server.ts';
import { startStatements } from './schema.ts';

const INSTALLER = 'mariadb-install-db';
/** It has the password, so other users must not be able to read it. A command line would be visible to all users. */
const START_FILE = 'start.sql';
const VOLUME = '/var/lib/mysql';

/** The defaults take 100 MB of disk for each node. */
const SIZES = ['--innodb-log-file-size=16M', '--innodb-buffer-pool-size=32M', '--key-buffer-size=1M', '--aria-pagecache-buffer-size=4M'];
/** The syncs would take three quarters of the time. */
const INSTALL_OPTIONS = ['--skip-test-db', '--skip-name-resolve', '--force', '--debug-no-sync', ...SIZES];

const SETTINGS = [
  '--bind-address=127.0.0.1',
  '--socket=',
  '--skip-name-resolve',
  '--local-infile=0',
  `--max-connections=${mariadb.traits.maxConnections}`,
  '--read-only',
  '--skip-slave-start',
  '--log-bin=binlog',
  '--relay-log=relay',
  '--log-slave-updates',
  '--binlog-format=ROW',
  '--sync-binlog=1',
  // A replica is rejected if it has a transaction that the primary lacks.
  '--gtid-strict-mode',
  // For applications. Without the second, they could create no triggers.
  '--character-set-server=utf8mb4',
  '--log-bin-trust-function-creators',
  // With one thread, a replica syncs for each commit, and falls behind a primary that syncs once for many.
  '--slave-parallel-threads=4',
  // A replica that stops tells its primary so, and by default waits 5 s for one that is cut off.
  '--rpl-semi-sync-slave-kill-conn-timeout=1',
  // By default, a replica connects again if its primary is silent for a minute. The new connection would end a freeze. This is a year.
  '--slave-net-timeout=31536000',
  ...SIZES,
];

export const mariadbServer: Server = {
  prepare: async (nodes, primary) => {
    const empty = nodes.filter((node) => !existsSync(dataDirOf(node)));
    const isPrimaryStopped = nodes.some(({ id }) => id === primary.id);
    await createDatabases(
      empty,
      isPrimaryStopped && existsSync(join(dataDirOf(primary), mariadbServer.dataIn)) ? dataDirOf(primary) : null,
    );
    for (const node of nodes) {
      const token = `${node.environment['CLUSTER_TOKEN']}`;
      replaceFile(join(dataDirOf(node), START_FILE), startStatements(token, applicationPassword(token)));
    }
  },
  commandOf: (node) => {
    // It runs as root only if it is told to.
    const user = process.getuid?.() === 0 ? ['--user=root'] : [];
    return { file: findProgram('mariadb'), args: [...optionsOf(node, dataDirOf(node)), ...user], user: null, stdin: null };
  },
  dataIn: 'binlog.index',
  end: { signal: 'SIGTERM', graceMs: Number.POSITIVE_INFINITY },
  image: 'mariadb:11.8',
  serviceOf: (node) => {
    const dataDir = `${VOLUME}/${node.id}`;
    const script = startScript(dataDir, `${node.environment['CLUSTER_TOKEN']}`);
    return { command: ['sh', '-c', script, 'sh', ...optionsOf(node, dataDir)], user: 'mysql', directory: VOLUME };
  },
};

function optionsOf({ id, environment }: ServerNode, dataDir: string): readonly string[] {
  return [
    // This must be the first option.
    '--no-defaults',
    `--datadir=${dataDir}`,
    // A server that starts deletes the temporary files of all others in this directory.
    `--tmpdir=${dataDir}`,
    `--secure-file-priv=${dataDir}`,
    `--init-file=${join(dataDir, START_FILE)}`,
    '--pid-file=mariadbd.pid',
    `--port=${environment['PORT']}`,
    `--server-id=${id.slice(1)}`,
    ...SETTINGS,
    ...Object.entries(databaseSettingsIn(environment)).map(([name, value]) => `--${name}=${value}`),
  ];
}

/** Returns what `prepare` does, for a container. `token` is a variable of its shell. */
function startScript(dataDir: string, token: string): string {
  const draft = `${dataDir}.draft`;
  return `set -e
umask 077
if [ ! -e ${dataDir} ]; then
  rm -rf ${draft}
  ${INSTALLER} --no-defaults --datadir=${draft} ${INSTALL_OPTIONS.join(' ')} >/dev/null
  mv ${draft} ${dataDir}
fi
cat >${dataDir}/${START_FILE} <<END
${startStatements(token, '$APPLICATION_PASSWORD')}END
exec mariadbd "$@"`;
}

/**
 * Creates one database and copies it, which takes a tenth of the time. Throws `node_failed`.
 * @param original the data of a stopped server to begin with; null for an empty database
 */
async function createDatabases(nodes: readonly ServerNode[], original: string | null): Promise<void> {
  const drafts = nodes.map((node) => `${dataDirOf(node)}.draft`);
  const [first, ...others] = drafts;
  if (first === undefined) return;
  for (const draft of drafts) removePath(draft);
  makePrivateDirectory(first);
  try {
    // The installer is a shell script that splits paths at blanks.
    const options = ['--no-defaults', '--datadir=./', '--tmpdir=./', ...INSTALL_OPTIONS];
    if (original !== null) await execa('cp', ['-Rp', `${original}/.`, first]);
    else await execa(findInstaller(), options, { cwd: first, env: { PATH: process.env['PATH'] }, extendEnv: false, stdin: 'ignore' });
    await Promise.all(others.map((draft) => execa('cp', ['-Rp', first, draft])));
  } catch (cause) {
    const message = `expected to create the data of ${nodes.map(({ id }) => id).join(', ')}, but ${(cause as Error).message.trim()}`;
    throw new KvctlError('node_failed', message + appArmorAdvice(dirname(first)), {}, cause);
  }
  for (const node of nodes) renameSync(`${dataDirOf(node)}.draft`, dataDirOf(node));
}

/** Packages of Ubuntu 26.04 and Debian 14 bring a profile that confines the server to its usual directories. */
export function appArmorAdvice(directory: string, profiles = '/etc/apparmor.d'): string {
  if (!existsSync(join(profiles, 'mariadbd'))) return '';
  const rule = `"${directory}/**" rwk,`;
  return (
    `\nAppArmor may have denied the access. Add the line \`${rule}\` to ${profiles}/local/mariadbd and run ` +
    `\`sudo apparmor_parser -r ${profiles}/mariadbd\`, or use \`--target compose\`.`
  );
}

/** Packages have it in `bin`, and the archives of MariaDB in `scripts`. */
function findInstaller(): string {
  const root = dirname(dirname(realpathSync(findProgram('mariadb'))));
  return ['bin', 'scripts'].map((directory) => join(root, directory, INSTALLER)).find((file) => existsSync(file)) ?? INSTALLER;
}

function dataDirOf(node: ServerNode): string {
  return node.data_dir as string;
}
