/**
 * Reads from the status of a node what `status`, `quorum`, `promote` and `down` say about a database, so that these commands have only the sentences of kvctl's
 * own store. The status also serves a database that is reached with `--leader`, which has no state file and no engine.
 */
import type { NodeStatus } from '../../store/api/api.ts';
import type { Settings } from '../../traits/database-settings.ts';
import { quorumCaveat } from '../../traits/traits.ts';
import { driftWarnings } from '../model/drift-text.ts';
import { nameOption } from '../spec/names.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { type Cluster, optionOf, storeOf } from './cluster-ref.ts';
import { readGatewayStatus } from './gateway-status.ts';

/** Returns the settings of one server that differ from their defaults: those of `--set`, and those that were changed by hand. */
export function settingsOfNode({
  node,
  changed_settings: given,
  drifts = [],
}: Pick<NodeStatus, 'node' | 'changed_settings' | 'drifts'>): Settings {
  const changed = drifts.filter((drift) => drift.node === node).map(({ name, value }) => [name, value]);
  return { ...given, ...Object.fromEntries(changed) };
}

export interface QuorumRemarks {
  /** A database may wait for fewer followers than its quorum, because an administrator has changed a setting. */
  readonly effective: number;
  /** Replaces the sentence on what the effective quorum means; null if that sentence is true. */
  readonly meaning: string | null;
  /** Further lines of the result. */
  readonly lines: readonly string[];
  readonly warnings: readonly string[];
  /** True if the result and the warnings have said that writes miss their quorum, so that no further note is needed. */
  readonly explainsFailingWrites: boolean;
}

/** @param status that of the leader; null if it does not respond */
export function quorumRemarks(cluster: Cluster, quorum: number, status: NodeStatus | null): QuorumRemarks {
  const effective = status?.effective_quorum ?? quorum;
  const isUnreplicated = status?.is_unreplicated === true;
  const hasExternalReplica = effective < quorum && !isUnreplicated;
  const followers = cluster.nodes.length - 1;
  const caveat = quorumCaveat(storeOf(cluster), effective, status && settingsOfNode(status));
  return {
    effective,
    meaning: hasExternalReplica
      ? `kvctl's writes still wait for ${quorum} of ${followers} followers, but an application's may reach only ${effective}`
      : null,
    lines: caveat === null ? [] : [caveat],
    warnings: status === null ? [] : driftWarnings(status, optionOf(cluster)),
    explainsFailingWrites: isUnreplicated && effective !== quorum,
  };
}

export interface StopRemarks {
  readonly warnings: readonly string[];
  /** Replaces "its data is kept"; null if that is true. */
  readonly kept: string | null;
}

/** Call it while the cluster runs. It names each setting that was changed outside kvctl. */
export async function stopRemarks(state: ClusterState | null): Promise<StopRemarks> {
  const status = state && (await readGatewayStatus(state));
  const warnings = state === null || status === null ? [] : driftWarnings(status, nameOption(state.name));
  return { warnings, kept: warnings.length === 0 ? null : 'its files are kept, with the writes that the changed settings have stored' };
}
