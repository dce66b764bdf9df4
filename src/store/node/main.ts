/**
 * Starts a node and runs it until it ends. The exit code is 0 after SIGTERM or SIGINT,
 * 2 if the environment is invalid, 98 if the port is in use, and 1 for any other error.
 */
// This import must be the first one, so that no other module can keep a reference to the original `Date`.
import './wall-clock.ts';

import { existsSync, readFileSync } from 'node:fs';
import { parseEnv } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { setInvocation } from '../../lib/suggested-command.ts';
import { parseEnvironment } from './config.ts';
import { startNode } from './node.ts';
import { disableFsync } from './store/fsync.ts';
import { HardStateFile } from './store/hard-state.ts';
import { damageOf } from './store/store-error.ts';

// Koa asks whether each body is a `Response`, and Node would load all of fetch to answer. Defining the property instead would
// load it, too.
globalThis.Response = class {} as typeof Response;

// If many writes wait for their quorum during one garbage collection, V8 concludes that such objects live long, and from then on allocates
// them in the old generation. There they keep every finished request alive until the next full collection.
setFlagsFromString('--no-allocation-site-pretenuring');

/** The variables of a container are fixed, so kvctl replaces those of the network through the file that NETWORK_FILE names. */
function withNetworkFile(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const file = environment['NETWORK_FILE'];
  return file && existsSync(file) ? { ...environment, ...parseEnv(readFileSync(file, 'utf8')) } : environment;
}

/** If followers were removed from the environment, WRITE_QUORUM may fit only the stored ones. The node starts, and reports the removal. */
async function readEnvironment(): Promise<ReturnType<typeof parseEnvironment>> {
  const environment = withNetworkFile(process.env);
  const parsed = parseEnvironment(environment);
  if ('config' in parsed || parsed.dataDir === null) return parsed;
  const stored = await new HardStateFile(parsed.dataDir).load().catch(() => null);
  return stored === null ? parsed : parseEnvironment(environment, stored.members.length - 1);
}

async function main(): Promise<void> {
  const parsed = await readEnvironment();
  if ('errors' in parsed) {
    for (const message of parsed.errors) process.stderr.write(`kvctl node: ${message}\n`);
    process.exitCode = 2;
    return;
  }
  const cluster = parsed.config.managedCluster ?? 'default';
  if (cluster !== 'default') setInvocation({ clusterOptionFor: () => ` -n ${cluster}` });
  if (parsed.config.skipsFsync) disableFsync();
  const { fatal, shutDown } = await startNode(parsed.config, process.exit);
  process.on('uncaughtException', fatal);
  process.on('unhandledRejection', fatal);
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => void shutDown(signal).catch(fatal));
}

main().catch((error: unknown) => {
  try {
    // `kvctl status` reads the last line of the log, and the report before it.
    const damage = damageOf(error);
    const report =
      damage === null ? '' : `${JSON.stringify({ level: 60, time: Date.now(), damage, msg: 'cannot start with damaged data' })}\n`;
    process.stderr.write(`${report}kvctl node: ${error instanceof Error ? error.message : String(error)}\n`);
  } finally {
    process.exit(1);
  }
});
