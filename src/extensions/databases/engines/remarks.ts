/** What the commands of the core say about a cluster of a database. */

import type { Occasion, Remarks } from '../../../cluster/drivers/engines.ts';
import { observeNodes } from '../../../cluster/drivers/select-driver.ts';
import { nameOption } from '../../../cluster/spec/names.ts';
import type { ClusterState } from '../../../cluster/state/cluster-state.ts';
import { commandLine } from '../../../lib/suggested-command.ts';
import { list } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import { accessOf, nodeVariableName } from './access.ts';
import { findCopies, formatCopies, noCopyWarning, replacedDataWarnings } from './copies.ts';
import { tablespaceWarnings } from './tablespaces.ts';

const RESPONSE_MS: Ms = 2_000;

export async function remarksAt(state: ClusterState, occasion: Occasion): Promise<Remarks> {
  switch (occasion.at) {
    case 'up': {
      const client = accessOf(state.spec.store)?.client;
      return { lines: client === undefined ? [] : [`eval "$(${commandLine('env', nameOption(state.name))})" && ${client}`] };
    }
    case 'status': {
      const copies = await findCopies(state);
      return { copies, lines: formatCopies(copies), warnings: tablespaceWarnings(state) };
    }
    case 'kill':
      return { lines: listOf(await fallbackNotice(state, occasion.nodes)) };
    case 'before rejoin':
      return { warnings: listOf(noCopyWarning(state)) };
    case 'after rejoin':
      return { warnings: replacedDataWarnings(state) };
  }
}

function listOf(text: string | null): string[] {
  return text === null ? [] : [text];
}

/** Call it after these nodes were stopped. Returns a sentence if the address of the replica now leads to the primary; otherwise null. */
async function fallbackNotice(state: ClusterState, stopped: readonly string[]): Promise<string | null> {
  if (accessOf(state.spec.store) === null) return null;
  const observed = await observeNodes(state);
  const [survivor, ...others] = observed.filter((item) => item.state !== 'stopped' && !stopped.includes(item.node.id));
  if (survivor === undefined || others.length > 0) return null;
  const status = await new KvClient({ timeoutMs: RESPONSE_MS }).status(survivor.node.url).catch(() => null);
  if (status?.role !== 'leader') return null;
  const variables = list(stopped.map(nodeVariableName));
  const verb = stopped.length === 1 ? 'has' : 'have';
  return `REPLICA_DATABASE_URL now leads to the primary, too; ${variables} ${verb} no such fallback`;
}
