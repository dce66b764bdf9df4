/** Names the Compose project behind a port that is in use, because the owner of such a port is only a proxy of the container engine. */

import { findProjectWithPort } from '../cluster/drivers/compose/user-project.ts';
import { host } from '../io/host/host.ts';
import { KvctlError } from '../lib/errors.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { Context } from './context.ts';
import { selectContainers } from './select-cluster.ts';

/** The programs that hold the published ports of Docker, Docker Desktop and Podman. */
const PORT_PROXY = /docker|vpnkit|rootless|conmon|gvproxy|pasta/i;

/** Returns a `port_taken` error that names the project; or the same error if no project has the port. */
export async function explainTakenPort(error: KvctlError, context: Context): Promise<KvctlError> {
  const { port } = error.detail;
  if (typeof port !== 'number') return error;
  const owner = host.portOwner(port);
  if (owner !== null && !PORT_PROXY.test(owner.command)) return error;
  const project = await findProjectWithPort(port).catch(() => null);
  if (project === null) return error;
  const finding = `expected port ${port} to be free, but the containers of Compose project "${project.name}" have it`;
  const selected = await selectContainers(context);
  const isSelected = selected.length === 1 && selected[0]?.name === project.name;
  const advice = `stop them with ${isSelected ? suggest('down') : `\`${project.command} stop\``}, or choose other ports with --port`;
  return new KvctlError(error.code, `${finding}: ${advice}`, error.detail, error);
}
