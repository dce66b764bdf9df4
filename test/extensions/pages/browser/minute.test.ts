// What the page said during a real minute.
import { expect, test } from 'vitest';
import { shownOf } from '../../../../src/extensions/pages/browser/shown.ts';
import { stateAt } from './minute.ts';

test('each thing that happens to the cluster is told in a sentence', () => {
  const said: string[] = [];
  for (let atMs = 0; atMs <= 42_000; atMs += 250) {
    const { finding, reason } = shownOf(stateAt(atMs), atMs, 'recorded').headline;
    const sentence = `${finding} ${reason}`.replaceAll(/\d[\d.]*(?= (?:instead|ms))/g, '…').trim();
    if (sentence !== said.at(-1)) said.push(sentence);
  }
  expect(said).toEqual([
    'A write waits for 3 of 5 followers: about … ms expected. There are no writes now. Write once, or increase the writes per second.',
    'A write waits for 3 of 5 followers: about … ms expected. The first writes are in transit.',
    'A write waits for 3 of 5 followers: … ms on average. The delays alone take … ms of it; kvctl adds … ms.',
    'A write waits for 5 of 5 followers: about … ms expected. No recent write was acknowledged at this quorum, so the time is computed from the acks.',
    'A write waits for 5 of 5 followers: … ms on average. The delays alone take … ms of it; kvctl adds … ms.',
    'Every write fails: 5 followers must store it, and only 4 can. Restart n6, or lower the quorum to 4.',
    'n6 is down. Writes now need the remaining 4 followers. If one more fails, every write fails.',
    'n6 is unreachable. Writes now need the remaining 4 followers. If one more fails, every write fails.',
    'A write waits for 4 of 5 followers: about … ms expected. The first writes are in transit.',
    'A write waits for 4 of 5 followers: … ms on average. The delays alone take … ms of it; kvctl adds … ms.',
    'n2 is paused. Writes continue: 2 of the other 4 are enough. They should take … instead of … ms, because fewer followers are left.',
    'A write waits for 2 of 5 followers: about … ms expected. The first writes are in transit.',
    'No leader: every write fails. Restart n1. The other nodes are asked whether one of them can lead.',
    'No leader: every write fails. Promote another node, or restart n1. With 5 of 6 nodes available, no acknowledged write is lost.',
    'n3 leads now, and no acknowledged write was lost. n1 is down. When it is available again, it follows, and rolls back the writes that no other node had.',
  ]);
});

test('what each quorum costs is measured from the same few writes', () => {
  const { costs } = shownOf(stateAt(13_000), 13_000, 'recorded');
  expect(costs.map(({ measuredMs }) => Math.round(measuredMs ?? -1))).toEqual([22, 149, 367, 542, 718, 872]);
});
