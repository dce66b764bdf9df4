/** Says which settings of each database are data settings. */
import type { SettingDrift } from './setting-drift.ts';

/** Of Redis. */
export const READ_ONLY = 'replica-read-only';
/** The columns of MariaDB's replica status that list what it applies or skips, in lower case. */
const FILTER = /^replicate_(?:wild_)?(?:do|ignore|rewrite)_(?:db|table|domain_ids|server_ids)$/;

export function isDataSetting({ name }: Pick<SettingDrift, 'name'>): boolean {
  return name === READ_ONLY || FILTER.test(name);
}
