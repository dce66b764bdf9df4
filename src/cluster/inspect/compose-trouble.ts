/**
 * Finds out why Docker lists no running container of kvctl's Compose file. Either the nodes have failed, or they run in another container
 * engine, such as Podman or the Docker of another DOCKER_HOST.
 */
import { readText } from '../../io/read-text.ts';
import { isAtLeast } from '../../lib/program-version.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { readLastError } from '../drivers/compose/logs.ts';
import { composeVariablesOf } from '../drivers/compose/project-name.ts';
import type { NodeContainer, UserProject } from '../drivers/compose/user-project.ts';
import { readableStates } from '../state/state-file.ts';
import { REMOTE_RESPONSE_TIMEOUT_MS } from './cluster-ref.ts';
import { askNodes } from './leader-rules.ts';
import { isRunning } from './liveness.ts';

/** Older versions of Compose pass a variable with an empty default, like `${NAME:-}`, to the node as literal text, which the node refuses. */
const OLDEST_PODMAN_COMPOSE = '1.6';
const REMOVED_NETWORK = /\bnetwork (?:\S{1,200} )?not found/;

/** Returns the error of the first node that has failed, and what to do. Returns null if none has failed. */
export async function explainFailure(project: UserProject): Promise<string | null> {
  const { name, command, containers, podmanComposeVersion: version } = project;
  const failed = containers.find(({ hasFailed }) => hasFailed);
  if (failed === undefined) return null;
  const finding = `${failed.id} of Compose project "${name}" has failed`;
  // True if the node has ended because one of its environment variables has an invalid value.
  const isRefusal = failed.hasRefusedSetting;
  if (isRefusal && version !== null && !isAtLeast(version, OLDEST_PODMAN_COMPOSE)) {
    const advice = `Install ${OLDEST_PODMAN_COMPOSE} or newer, and run \`${command} up -d --force-recreate\`.`;
    return `${finding}, because podman-compose ${version} is too old for this Compose file.\n${advice}`;
  }
  const cause = (await readLastError(failed.id, failed)) ?? `exit code ${failed.exitCode}`;
  // `up -d` alone would start the same containers, which refer to the removed network by its id.
  if (REMOVED_NETWORK.test(failed.startError ?? ''))
    return `${finding}: ${cause}\nCreate the containers again with \`${command} up -d --force-recreate\`, which keeps their volumes.`;
  return `${finding}: ${cause}\n${remedyFor(failed)}, and run \`${command} up -d\`.`;
}

function remedyFor({ id, startError, hasRefusedSetting, exceededMemoryBytes }: NodeContainer): string {
  if (startError !== null) return 'Remove the cause';
  if (hasRefusedSetting) return 'Correct the setting';
  if (exceededMemoryBytes !== null && exceededMemoryBytes > 0) return 'Increase NODE_MEMORY';
  return `Remove the cause, which ${suggest(`logs ${id}`)} may show`;
}

/** Returns the file's address of n1 if a node responds there that kvctl has not started; otherwise null. It sends no token. */
export async function findUnlistedNode(file: string, signal: AbortSignal): Promise<string | null> {
  const url = firstUrlOf(file);
  if (url === null) return null;
  for (const state of readableStates()) {
    const hasAddress = state.nodes.some((node) => node.url === url);
    if (hasAddress && (await isRunning(state).catch(() => false))) return null;
  }
  const answers = await askNodes([{ id: 'n1', url }], { timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS, signal });
  return answers.length === 0 ? null : url;
}

/**
 * Returns the address of n1 from PUBLIC_URLS in the Compose file, with its variables filled in as Compose does. Returns null unless the
 * address is on 127.0.0.1.
 */
function firstUrlOf(file: string): string | null {
  const variables = composeVariablesOf(file);
  const [, template = ''] = /\bPUBLIC_URLS: "?n1=([^,"\s]{1,200})/.exec(readText(file)) ?? [];
  const url = template.replace(/\$\{(\w+):-(\d*)\}/g, (_, name: string, byDefault: string) => variables[name] || byDefault);
  return /^http:\/\/127\.0\.0\.1:\d+$/.test(url) && URL.canParse(url) ? url : null;
}
