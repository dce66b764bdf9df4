/** Writes the warnings about drifts, such as one by ALTER SYSTEM. Each warning has the command that restores the setting. */

import { suggest } from '../../lib/suggested-command.ts';
import { count, list, visible } from '../../lib/text.ts';
import type { Drift } from '../../store/api/api.ts';
import { isDataSetting, READ_ONLY } from '../../traits/data-settings.ts';
import { isExternalReplica } from '../../traits/external-replicas.ts';

interface DriftReport {
  readonly drifts?: readonly Drift[] | undefined;
  readonly write_quorum: number | null;
}

/** Returns one line for each changed value. `option` selects the cluster in a command. */
export function driftWarnings({ drifts = [], write_quorum: quorum }: DriftReport, option: string | undefined): string[] {
  const groups = Map.groupBy(drifts, ({ name, value }) => `${name} ${value}`);
  return [...groups.values()].map((group) => {
    const { name, value, expected, restore } = group[0] as Drift;
    const nodes = list(group.map(({ node }) => node));
    // This drift is no setting: a user has attached replicas of their own, and `value` is their number.
    if (isExternalReplica({ name }))
      return `${nodes} counts ${count(Number(value), 'replica')} outside the cluster for the quorum; \`${restore}\` on a replica detaches it`;
    const finding = `${name} is ${visible(value)} on ${nodes}, instead of ${expected}`;
    // `restore` has the statements that reset the setting. It is null if setting the write quorum again resets it.
    const command = restore === null ? suggest(`quorum ${quorum}`, option) : separateStatements(restore);
    // A data setting, such as a replication filter, lets a replica get other data than the leader. Resetting it is then not enough.
    if (!isDataSetting({ name })) return `${finding}; ${command} restores it`;
    const purge = suggest(`restart ${group.map(({ node }) => node).join(',')} --purge`, option);
    return `${finding}, so the data there may differ from the leader's; ${purge} restores the setting and the data`;
  });
}

/** Returns a line for each of these restarted nodes that was a writable replica. `drifts` are those before the restart. */
export function ownWritesWarnings(drifts: readonly Drift[], restarted: readonly string[]): string[] {
  const writable = drifts.filter(({ node, name }) => name === READ_ONLY && restarted.includes(node));
  return writable.map(
    ({ node, name, value }) => `${name} was ${visible(value)} on ${node}: the leader's data replace what clients wrote there`,
  );
}

/**
 * Quotes each statement as a command of its own, because `psql -c` would run several statements as one transaction, in which PostgreSQL
 * refuses ALTER SYSTEM.
 */
function separateStatements(text: string): string {
  const statements = text.split(/(?<=;) /);
  return statements.map((statement) => `\`${statement}\``).join(' and then ');
}
