/**
 * Migrates a state file from format 1 to format 2.
 *
 * The migration changes no file. A command that only reads therefore leaves format 1 on disk, where a benchmark or a dashboard of an
 * older kvctl can still use it. The next command that changes the cluster writes format 2.
 */
import * as z from 'zod/mini';
import { UNNUMBERED_PROTOCOL } from '../../store/api/protocol.ts';
import { tableOf, withTable } from '../spec/network-table.ts';
import { withLinks } from '../spec/runtime-settings.ts';
import {
  type ClusterState,
  clusterState,
  NO_OVERRIDES,
  nodeIdsOf,
  SCHEMA_VERSION,
  type SettingsBackup,
  settingsBackup,
  usersNetwork,
  withBehind,
} from './cluster-state.ts';

const backupOfFormat1 = z.object({
  pid: z.int(),
  start_time: z.string(),
  quorum: z.int(),
  ...usersNetwork.shape,
  /** Up to 1fb38d7, a benchmark did not record which values of the network it had replaced. */
  overrides: z.optional(settingsBackup.shape.overrides),
});
const format1 = z.extend(z.omit(clusterState, { protocol: true }), {
  schema_version: z.literal(1),
  run: z.optional(backupOfFormat1),
  behind: z.optional(z.record(z.string(), z.unknown())),
});

/** Throws if the document is not a state of format 1. */
export function fromFormat1(document: unknown): ClusterState {
  const { run, behind = {}, ...others } = format1.parse(document);
  const state = withBehind({ ...others, schema_version: SCHEMA_VERSION, protocol: UNNUMBERED_PROTOCOL }, Object.keys(behind));
  if (run === undefined) return state;
  const { seed, links, overrides, ...kept } = run;
  // Format 1 does not say which quorum the benchmark has set, so it may be any.
  const backup = { ...kept, benchmark_quorums: [...state.nodes.keys()], overrides: overrides ?? NO_OVERRIDES };
  if (overrides !== undefined) return { ...state, run: backup };
  // Only the backup of such a benchmark has the user's latest values, and any delay of a running node may be the benchmark's.
  return withBehind({ ...withTable(state, withLinks(tableOf(state), links), seed), run: backup }, nodeIdsOf(state));
}

/** Migrates the backup of a cluster that has no state file, whose file had no format number. Returns undefined for anything else. */
export function backupFromFormat1(document: unknown): SettingsBackup | undefined {
  const { data: backup } = backupOfFormat1.safeParse(document);
  if (backup === undefined) return undefined;
  const { seed, links, overrides = NO_OVERRIDES, ...kept } = backup;
  // Such a backup names no watchdog, so only its own benchmark restores it.
  return { ...kept, benchmark_quorums: [], overrides, network: { seed, links } };
}
