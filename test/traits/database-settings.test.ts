import { expect, test } from 'vitest';
import { settingsOfNode } from '../../src/cluster/inspect/database-remarks.ts';
import { catchUpLimitMs } from '../../src/traits/database-settings.ts';
import { descriptorOf, quorumCaveat } from '../../src/traits/traits.ts';

const TIMEOUT = 'rpl_semi_sync_master_timeout';

test.each([
  [{}, 1_500],
  [{ delayMs: 60_000, replayMs: 200 }, 61_700],
  [{ replayMs: 3_000 }, 4_500],
  [{ delayMs: 100, replayMs: 3_600_000 }, 4_600],
])('a wait for a follower counts the whole delay, and at most 3 s of a delayed replay: %o', (delays, limitMs) => {
  expect(catchUpLimitMs(1_500, delays)).toBe(limitMs);
});

test.each([
  [{}, '10 s'],
  [{ [TIMEOUT]: '100' }, '100 ms'],
  [{ [TIMEOUT]: '2500' }, '2.5 s'],
  [null, 'for its timeout'],
])('the sentence about the timeout of MariaDB has the value in force: %o', (settings, text) => {
  expect(quorumCaveat('mariadb', 1, settings)?.split(' after it has waited ')[1]).toBe(text);
});

test('a report names the recorded timeout, and the default only if none was recorded', () => {
  expect(descriptorOf('mariadb')?.report.surprises({ [TIMEOUT]: '100' })[0]).toContain(`${TIMEOUT} (100 ms)`);
  expect(descriptorOf('mysql')?.report.surprises({ rpl_semi_sync_source_timeout: '3000' })[0]).toContain('_timeout (3 s)');
  expect(descriptorOf('mariadb')?.report.surprises({})[0]).toContain(`${TIMEOUT} (10 s by default)`);
});

test('a change by hand replaces the given setting only at its own node', () => {
  const drifts = [{ node: 'n2', name: TIMEOUT, value: '7', expected: '100', restore: null }];
  const timeoutAt = (node: string) => settingsOfNode({ node, changed_settings: { [TIMEOUT]: '100' }, drifts })[TIMEOUT];
  expect(['n1', 'n2'].map(timeoutAt)).toEqual(['100', '7']);
});
