/**
 * Migrates a state file from format 1 to format 2.
 *
 * The migration changes no file. A command that only reads therefore leaves format 1 on disk, where a benchmark or a dashboard of an
 * older kvctl can still use it. The next command that changes the cluster writes format 2.
 */
import * as z from 'zod/mini';
import { UNNUMBERED_PROTOCOL } from '../../store/api/protocol.ts';
import { tableOf, withTable } from '../spec/network-table.ts';
import { NO_OVERRIDES } from '../spec/network-update.ts';
import { withLinks } from '../spec/runtime-settings.ts';
import { type ClusterState, clusterState, SCHEMA_VERSION, type SettingsBackup, settingsBackup } from './cluster-state.ts';

/** Up to 1fb38d7, a benchmark did not record which values of the network it had replaced. */
const backupOfFormat1 = z.partial(settingsBackup, { overrides: true });
const format1 = z.extend(z.omit(clusterState, { protocol: true }), { schema_version: z.literal(1), run: z.optional(backupOfFormat1) });

/** Throws if the document is not a state of format 1. */
export function fromFormat1(document: unknown): ClusterState {
  const { run, ...others } = format1.parse(document);
  const state: ClusterState = { ...others, schema_version: SCHEMA_VERSION, protocol: UNNUMBERED_PROTOCOL };
  if (run === undefined) return state;
  if (run.overrides !== undefined) return { ...state, run: { ...run, overrides: run.overrides } };
  return {
    // Only the backup of such a benchmark has the values that the user has set over HTTP.
    ...withTable(state, withLinks(tableOf(state), run.links), run.seed),
    run: { ...run, overrides: NO_OVERRIDES },
    // Any delay of a running node may be the benchmark's. With an empty row, none of them counts as a change by the user.
    behind: Object.fromEntries(state.nodes.map(({ id }) => [id, { links: {} }])),
  };
}

/** Migrates the backup of a cluster that has no state file, whose file had no format number. Returns undefined for anything else. */
export function backupFromFormat1(document: unknown): SettingsBackup | undefined {
  const { data: backup } = backupOfFormat1.safeParse(document);
  return backup && { ...backup, overrides: backup.overrides ?? NO_OVERRIDES };
}
