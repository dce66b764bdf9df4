/** What the simulation cannot show: nodes that lose their data, and reports that come from the leader. */
import { expect, test } from 'vitest';
import { type NodeReport, storedSince, WriteEvidence } from '../../../../src/extensions/pages/model/write-evidence.ts';
import type { StoreName } from '../../../../src/store/api/store.ts';
import { makeWrite } from '../../pages/browser/lines.ts';

type Seen = Partial<NodeReport> | 'stopped';

// n2 has acknowledged write 1.5, and still lacks 1.4. It is then polled once a second.
test.for<readonly [string, StoreName, readonly Seen[], string]>([
  ['is down for a time', 'sqlite', [{}, 'stopped', {}], '✓✓✓'],
  ['may have saved its data, and restarts', 'redis', [{}, 'stopped', {}, { watermark: '1.5' }], '✓✓-✓'],
  ['keeps its data in memory, and restarts', 'memory', [{}, 'stopped', 'stopped', {}, { watermark: '1.5' }], '✓---✓'],
  ['returns blank, and is filled again', 'sqlite', [{}, { isBlank: true }, {}, { watermark: '1.6' }], '✓--✓'],
  ['has another data directory', 'sqlite', [{}, { incarnation: 'b' }], '✓-'],
  ['has an older copy of its data', 'sqlite', [{ watermark: '1.7' }, { watermark: '1.2' }], '✓-'],
  ['is further than the leader knows', 'sqlite', [{}, { watermark: '1.2', incarnation: null }], '✓✓'],
  ['follows a later leader, which may roll the write back', 'sqlite', [{}, { epoch: 2 }, { epoch: 2, watermark: '2.9' }], '✓--'],
])('the square of a node that %s', ([, store, polls, expected]) => {
  const evidence = new WriteEvidence();
  let write = makeWrite(5, 0, [10], 1);
  for (const [index, seen] of polls.entries()) {
    const answeredMs = 1_000 * (index + 1);
    const report = seen === 'stopped' ? null : { answeredMs, epoch: 1, watermark: '1.3', isBlank: false, incarnation: 'a', ...seen };
    evidence.observe([{ id: 'n2', isStopped: report === null, report }], null, store, answeredMs);
    write = evidence.review(write, answeredMs);
  }
  expect(polls.map((_, index) => (storedSince(write, 'n2', 1_000 * (index + 1)) === null ? '-' : '✓')).join('')).toBe(expected);
});
