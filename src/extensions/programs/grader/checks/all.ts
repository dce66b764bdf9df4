/**
 * The list of checks, in the order in which they run. Those that only observe come first, those that could
 * harm a server later, and those that stop nodes last.
 */

import type { Check } from '../harness/check.ts';
import { LEADER_ONLY, ROUND_TRIP } from './basic-writes.ts';
import { CONCURRENT_REQUESTS } from './concurrent-requests.ts';
import { CONCURRENT_REPLICATION, DELAY_RANGE, OWN_DELAY } from './delays.ts';
import { ANALYSIS, INTEGRATION_TEST } from './deliverables.ts';
import { DELETE_MISSING } from './missing-key.ts';
import { CATCH_UP, DELETES_AWAY, FAILED_WRITE, QUORUM_ENFORCED } from './outage.ts';
import { AFTER_QUORUM, AT_QUORUM } from './quorum.ts';
import { DELETES, LATE_WRITES, PARITY } from './reordering.ts';
import { RESTART } from './restart.ts';
import { ODD_BODIES_CHECK, ODD_KEYS_CHECK } from './unusual-input.ts';

/**
 * Raise this number with each change after which a submission can get another verdict, or evidence that a student needs. Stored results of
 * other versions are graded again.
 */
export const CHECKS_VERSION = 7;

export const CHECKS: readonly Check[] = [
  LEADER_ONLY,
  ROUND_TRIP,
  AT_QUORUM,
  CONCURRENT_REPLICATION,
  OWN_DELAY,
  DELAY_RANGE,
  AFTER_QUORUM,
  ANALYSIS,
  LATE_WRITES,
  PARITY,
  DELETES,
  CONCURRENT_REQUESTS,
  DELETE_MISSING,
  ODD_KEYS_CHECK,
  ODD_BODIES_CHECK,
  QUORUM_ENFORCED,
  FAILED_WRITE,
  CATCH_UP,
  DELETES_AWAY,
  RESTART,
  // It restarts all nodes without their data.
  INTEGRATION_TEST,
];
