/**
 * Compares the members that the configuration names with those that the nodes have stored, and describes the ways out. The first start of
 * a cluster fixes its members.
 *
 * Both ways begin with the earlier configuration: without the removed nodes there may be no leader that can export every acknowledged
 * write, and Compose deletes only the volumes that its file names.
 */
import { suggest } from '../../lib/suggested-command.ts';
import type { WriteFailure } from '../core/message.ts';

export interface MemberChange {
  /** Configured, but not stored. */
  readonly added: string[];
  /** Stored, but not configured. */
  readonly removed: string[];
}

type Members = readonly { readonly id: string }[];

/** The errors of a write that another number of members can explain. */
const AFFECTED_ERRORS: ReadonlySet<WriteFailure['code']> = new Set(['quorum_not_met', 'not_open', 'invalid_quorum']);

/** Returns null if both lists have the same nodes. */
export function compareMembers(configured: Members, stored: Members): MemberChange | null {
  const onlyIn = (members: Members, others: Members): string[] =>
    members.map(({ id }) => id).filter((id) => !others.some((other) => other.id === id));
  const added = onlyIn(configured, stored);
  const removed = onlyIn(stored, configured);
  return added.length + removed.length === 0 ? null : { added, removed };
}

/** @param compose the command that controls the containers, if kvctl has found them */
export function describeMemberChange(change: MemberChange, compose?: string): string {
  const finding = `the first start of a cluster fixes its members, so ${describeDifference(change)}.`;
  if (compose === undefined)
    return `${finding} Restore the earlier configuration. To change the members, then export the keys, start the new configuration without the old data or volumes, and import the keys`;
  return [
    finding,
    `To keep the members, restore the Compose file, and run \`${compose} up -d --remove-orphans\`.`,
    'To change the members, do the same first, stop your clients, and then:',
    `1. Export the keys with ${suggest('list -o ndjson > keys.ndjson')}.`,
    `2. Only if the export has succeeded, and the file has your keys, run \`${compose} down --volumes\`.`,
    `3. Edit the Compose file again, with at least WRITE_QUORUM followers, and run \`${compose} up -d\`.`,
    `4. Import the keys with ${suggest('put --from keys.ndjson')}.`,
  ].join('\n');
}

function describeDifference({ added, removed }: MemberChange): string {
  const clauses: string[] = [];
  if (added.length > 0) clauses.push(`the added ${added.join(', ')} ${added.length === 1 ? 'gets' : 'get'} no data`);
  if (removed.length > 0)
    clauses.push(`the removed ${removed.join(', ')} still ${removed.length === 1 ? 'counts as a member' : 'count as members'}`);
  return clauses.join(', and ');
}

export function withMemberChange(failure: WriteFailure, change: MemberChange | null): WriteFailure {
  if (change === null || !AFFECTED_ERRORS.has(failure.code)) return failure;
  const { message, finding = message } = failure;
  return { ...failure, finding, message: `${message}. Note that ${describeMemberChange(change)}` };
}
