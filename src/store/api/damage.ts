/** How a node reports that its stored data are not what it wrote: in `GET /status`, and in its log if it cannot start. */
import * as z from 'zod/mini';

export const damageReport = z.object({
  /** What is damaged, without advice. */
  finding: z.string(),
  /** True if the files can be read, so that `restart --force` can accept them as they are. */
  is_acceptable: z.boolean(),
});
export type DamageReport = z.infer<typeof damageReport>;

/** Returns the damage that the message of an older node describes, because such a node sends no report; null for any other message. */
export function damageInOldMessage(message: string): DamageReport | null {
  const [, finding, advice] = /^(.*)\. ((?:Remove them with `|Stop the node, remove ).*)$/s.exec(message) ?? [];
  return finding === undefined ? null : { finding, is_acceptable: advice?.includes(' --force`') === true };
}
