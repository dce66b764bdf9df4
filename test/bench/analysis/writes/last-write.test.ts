/** When a crash comes too late for the last write of a step. */
import { expect, test } from 'vitest';
import { LastWrite } from '../../../../src/bench/analysis/writes/last-write.ts';
import { type Distribution, parseDistribution } from '../../../../src/lib/distribution.ts';

interface Crash {
  /** The delays of n2, n3 and so on. */
  readonly delays?: readonly string[];
  readonly quorum?: number;
  readonly ranMs?: number;
  /** The `read_after` of the load. */
  readonly givenMs?: number;
  /** The followers whose writes the new leader has. */
  readonly sources?: readonly string[];
  /** The network runs in `wait`, which gives the followers all the time that they need, and in `wait MS`. After `kill ID` or `partition ID`, that node sends and receives nothing. */
  readonly steps?: readonly string[];
}

function lateCrashOf({
  delays = ['100', '100'],
  quorum = 0,
  ranMs = 0,
  givenMs = 0,
  sources = ['n2', 'n3'],
  steps = ['kill n1'],
}: Crash): string {
  const byId = delays.map((text, index) => [`n${index + 2}`, (parseDistribution(text) as { value: Distribution }).value] as const);
  const write = new LastWrite({ quorum, latencyMs: 2, givenMs, delays: new Map(byId) });
  const away = new Set<string>();
  for (const title of [...steps, 'promote']) {
    const [verb, word] = title.split(' ');
    const ofStep = verb === 'wait' ? Number(word ?? Number.POSITIVE_INFINITY) : 0;
    const isFrozen = verb !== 'wait' && verb !== 'put';
    write.beforeStep({ title, isFrozen, givenMs: ofStep, ranMs, canReceive: (id) => !away.has('n1') && !away.has(id) });
    away.add(word ?? '');
  }
  const crash = write.lateCrash((id) => sources.includes(id));
  return crash === undefined ? 'no mark' : `${crash.cause} before ${crash.fault}`;
}

const LATE = 'network_ran before kill n1';
const UNLESS_LOST = 'slow_write before kill n1';

test.each<[string, Crash, string]>([
  ['the network may run for a tenth of the delay', { ranMs: 10 }, UNLESS_LOST],
  ['it may not run for longer', { ranMs: 11 }, LATE],
  ['the median stands for a range of delays', { delays: ['0-1000', '0-1000'], ranMs: 49 }, UNLESS_LOST],
  ['and not its upper end', { delays: ['0-1000', '0-1000'], ranMs: 51 }, LATE],
  ['the nearest source decides', { delays: ['2000', '10'], ranMs: 2 }, LATE],
  ['a near follower that is no source does not', { delays: ['2000', '10'], ranMs: 2, sources: ['n2'] }, UNLESS_LOST],
  ['a source without a delay has every write', { delays: ['100', '0'], ranMs: 50 }, 'no mark'],
  ['the time of `read_after` is no lateness', { givenMs: 50, ranMs: 60 }, UNLESS_LOST],
  ['any further time is', { givenMs: 50, ranMs: 61 }, LATE],
  ['a write may arrive within `read_after`', { delays: ['0-1000', '0-1000'], givenMs: 50, ranMs: 60 }, 'no mark'],
  ['but hardly within 1 ms', { delays: ['0-1000', '0-1000'], steps: ['wait 1', 'kill n1'] }, 'slow_write before wait 1'],
  ['after the whole delay, no crash is late', { givenMs: 100, ranMs: 500 }, 'no mark'],
  ['a wait gives the followers time', { ranMs: 50, steps: ['wait', 'kill n1'] }, 'no mark'],
  ['a short one does not excuse the lateness before it', { ranMs: 50, steps: ['wait 1', 'kill n1'] }, 'network_ran before wait 1'],
  ['nor does a write at quorum 0', { ranMs: 50, steps: ['put', 'kill n1'] }, 'network_ran before put'],
  ['two waits that last for the whole delay do', { ranMs: 50, steps: ['wait 60', 'wait 40', 'kill n1'] }, 'no mark'],
  ['so does a long one, if delays have no end', { delays: ['exponential:20'], ranMs: 50, steps: ['wait 1000', 'kill n1'] }, 'no mark'],
  ['also after the crash of another follower', { ranMs: 50, steps: ['kill n3', 'wait', 'kill n1'], sources: ['n2'] }, 'no mark'],
  ['but not after that of the leader', { ranMs: 50, steps: ['kill n1', 'wait'] }, LATE],
  [
    'nor to a follower that is cut off',
    { ranMs: 50, steps: ['partition n2', 'wait', 'kill n1'], sources: ['n2'] },
    'network_ran before partition n2',
  ],
  ['a promotion that gathers from all followers keeps a write of quorum 1', { quorum: 1, ranMs: 50 }, 'no mark'],
  ['so does that of the nearest follower', { quorum: 1, delays: ['10', '100'], ranMs: 50, sources: ['n2'] }, 'no mark'],
  ['that of a far follower may not', { quorum: 1, delays: ['10', '100'], ranMs: 50, sources: ['n3'] }, LATE],
  ['above quorum 0, a timely crash may lose nothing', { quorum: 1, delays: ['10', '100'], sources: ['n3'] }, 'no mark'],
  ['one faster follower is no quorum of 2', { quorum: 2, delays: ['10', '100'], ranMs: 50, sources: ['n3'] }, 'no mark'],
  ['a write that was sent to no source is lost at any time', { ranMs: 50, sources: ['n4'] }, 'no mark'],
])('%s', (_, crash, expected) => {
  expect(lateCrashOf(crash)).toBe(expected);
});
