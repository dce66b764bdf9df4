/**
 * Reads what nodes of released versions report only within sentences. The patterns describe those versions, so they do not change with
 * the wording of this one. No other file may read the sentences of a node.
 */
import type { KvctlError } from '../../lib/errors.ts';
import type { DamageReport } from './damage.ts';

const OLD_ADVICE =
  /; [^;]*`kvctl promote [^;]*$|; start the other nodes, or use force$|\. (?:A node that was added|In a shell, the token|To read the quorum|To set quorum 2)\b.*/;

export function findingInOldMessage(message: string): string {
  return message.replace(OLD_ADVICE, '');
}

/** Returns true if the node has refused a write because it is older than the parameter `if_version`. */
export function lacksIfVersion({ code, message }: KvctlError): boolean {
  return code === 'bad_request' && message.endsWith('got "if_version"');
}

/** Returns the damage that the message of an older node describes, because such a node sends no report; null for any other message. */
export function damageInOldMessage(message: string): DamageReport | null {
  // Data of another format get the same advice, but are intact.
  if (message.startsWith('expected data of format ')) return null;
  const [, finding, advice] = /^(.*)\. ((?:Remove them with `|Stop the node, remove ).*)$/s.exec(message) ?? [];
  return finding === undefined ? null : { finding, is_acceptable: advice?.includes(' --force`') === true };
}
