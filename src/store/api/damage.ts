/** How a node reports that its stored data are not what it wrote: in `GET /status`, and in its log if it cannot start. */
import * as z from 'zod/mini';

export const damageReport = z.object({
  /** What is damaged, without advice. */
  finding: z.string(),
  /** True if the files can be read, which `restart --force` needs. */
  is_acceptable: z.boolean(),
});
export type DamageReport = z.infer<typeof damageReport>;
