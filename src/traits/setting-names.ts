/** The names that `--set` and the `settings` of a scenario accept. */

import { DATABASE_SETTINGS } from './database-settings.ts';

/** The names of the settings of kvctl's own store. */
export const SETTINGS = [
  'REQUEST_TIMEOUT',
  'QUORUM_TIMEOUT_MS',
  'FAIL_EARLY_MS',
  'FAILOVER_MS',
  'RETRANSMIT_MS',
  'LOG_LEVEL',
  'BATCH_MAX',
  'WINDOW',
  'MAX_VALUE_BYTES',
  'ALLOWED_HOSTS',
  'DIALECT',
  'FAULT_INJECTION',
] as const;

/** The names of the settings of all stores. */
export const ALL_SETTINGS = [...SETTINGS, ...DATABASE_SETTINGS] as const;
