/** How a node reports that its stored data are not what it wrote: in `GET /status`, and in its log if it cannot start. */
import * as z from 'zod/mini';

export const damageReport = z.object({
  /** What is damaged, without advice. */
  finding: z.string(),
  /** True if the files can be read, which `restart --force` needs. */
  is_acceptable: z.boolean(),
});
export type DamageReport = z.infer<typeof damageReport>;

/** Returns the damage that the message of an older node describes, because such a node sends no report; null for any other message. */
export function damageInOldMessage(message: string): DamageReport | null {
  // Data of another format get the same advice, but are intact.
  if (message.startsWith('expected data of format ')) return null;
  const [, finding, advice] = /^(.*)\. ((?:Remove them with `|Stop the node, remove ).*)$/s.exec(message) ?? [];
  return finding === undefined ? null : { finding, is_acceptable: advice?.includes(' --force`') === true };
}
