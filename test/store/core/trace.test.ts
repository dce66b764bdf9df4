import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { rowsOfBlock, Trace, type TraceEnding, type TraceRow } from '../../../src/store/core/trace.ts';

const FOLLOWERS = ['n2', 'n3'];
const CAPACITY = 500;
const START = 7;

const recordOf = (seq: number, quorum = 1) => ({ key: 'a', value: '1', version: { epoch: 3, seq }, quorum, timestampMs: 0 });

interface ModelRow {
  readonly seq: number;
  readonly need: number;
  readonly at: number;
  storedMs: number | null;
  ended: TraceEnding | null;
  endedMs: number | null;
  readonly cells: { delayMs: number; sentMs: number | null; ackedMs: number | null }[];
}

function rowOf({ seq, need, at, storedMs, ended, endedMs, cells }: ModelRow): TraceRow {
  const followers = cells.map((cell) => ({ ...cell }));
  return { version: { epoch: 3, seq }, admittedAt: at, quorum: need, storedMs, ended, endedMs, followers };
}

const step = fc.oneof(
  { weight: 4, arbitrary: fc.record({ t: fc.constant('admit' as const), count: fc.oneof(fc.nat(5), fc.nat(300)) }) },
  {
    weight: 6,
    arbitrary: fc.record({
      t: fc.constantFrom('stored', 'ok', 'quorum_not_met', 'client_left', 'sent', 'acked'),
      back: fc.oneof(fc.nat(10), fc.nat(700)),
      follower: fc.nat(1),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ t: fc.constant('through' as const), back: fc.nat(3000), length: fc.nat(2000), follower: fc.nat(1) }),
  },
);

test('a trace tells what an array would, of the newest writes, while it fills and when it wraps', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 25, size: 'max' }), fc.nat(1000), fc.integer({ min: 2, max: 40 }), (steps, look, stride) => {
      const trace = new Trace({ epoch: 3, seq: START }, FOLLOWERS, CAPACITY);
      const all: ModelRow[] = [];
      let now = 0;
      const modelOf = (seq: number) => (seq > START + all.length - CAPACITY ? all[seq - START - 1] : undefined);
      const mark = (cell: ModelRow['cells'][number] | undefined, which: 'sentMs' | 'ackedMs', at: number) => {
        if (cell !== undefined) cell[which] ??= now - at;
      };
      for (const step of steps) {
        now += 1.5;
        const head = START + all.length;
        if (step.t === 'admit') {
          for (let i = 1; i <= step.count; i++) {
            const delays = Float64Array.from([head + i, i / 2]);
            trace.admit(recordOf(head + i, i % 4), now, delays);
            all.push({
              seq: head + i,
              need: i % 4,
              at: now,
              storedMs: null,
              ended: null,
              endedMs: null,
              cells: [...delays].map((delayMs) => ({ delayMs, sentMs: null, ackedMs: null })),
            });
          }
        } else if (step.t === 'through') {
          trace.ackedThrough(head - step.back, head - step.back + step.length, step.follower, now);
          for (let seq = Math.max(START, head - step.back) + 1; seq <= head - step.back + step.length; seq++) {
            const row = modelOf(seq);
            if (row !== undefined) mark(row.cells[step.follower], 'ackedMs', row.at);
          }
        } else {
          const seq = head - step.back;
          const row = modelOf(seq);
          if (step.t === 'stored') trace.stored(seq, now);
          else if (step.t === 'sent') trace.sent(seq, step.follower, now);
          else if (step.t === 'acked') trace.acked(seq, step.follower, now);
          else if (row?.ended) continue;
          else if (step.t === 'ok') trace.acknowledged(seq, 1, now);
          else if (step.t === 'client_left') trace.clientLeft(seq, now);
          else trace.quorumMissed(recordOf(seq), { acks: 0, quorum: 1, missing: FOLLOWERS }, now);
          if (row === undefined) continue;
          if (step.t === 'stored') row.storedMs ??= now - row.at;
          else if (step.t !== 'sent' && step.t !== 'acked') Object.assign(row, { ended: step.t, endedMs: now - row.at });
          else mark(row.cells[step.follower], step.t === 'sent' ? 'sentMs' : 'ackedMs', row.at);
        }
      }
      const head = START + all.length;
      for (const since of [0, head - look, head - look * 100]) {
        const expected = all.slice(-CAPACITY).filter((row) => row.seq > since);
        expect(trace.rows({ epoch: since <= START ? 2 : 3, seq: since }, 50)).toEqual(expected.slice(0, 50).map(rowOf));
        const strided = expected.filter(({ seq }) => seq % stride === 0);
        expect(trace.rows({ epoch: since <= START ? 2 : 3, seq: since }, 50, stride)).toEqual(strided.slice(0, 50).map(rowOf));
        expect(trace.rows({ epoch: 4, seq: 0 }, 50)).toEqual([]);
      }
      const kept = all.slice(-CAPACITY);
      expect(trace.rows({ epoch: 0, seq: 0 }, CAPACITY * 2)).toEqual(kept.map(rowOf));
      if (kept[0] !== undefined) expect(trace.admittedAt(kept[0].seq)).toBe(kept[0].at);
    }),
    { numRuns: 25 },
  );
});

test('the log gets the steps of the selected writes, as long as the ring has them', () => {
  const lines: string[] = [];
  const trace = new Trace({ epoch: 3, seq: 0 }, FOLLOWERS, 2, {
    selects: (now) => now < 3,
    step: (name, { version }, fields) => void lines.push(`${version.seq} ${name} ${Object.values(fields)}`),
    quorumMissed: () => {},
  });
  for (const seq of [1, 2, 3]) trace.admit(recordOf(seq), seq, new Float64Array(2));
  for (const seq of [1, 2, 3]) trace.lost(seq, 1, 10, 210);
  for (const now of [300, 400]) {
    trace.sentInPage(2, 1);
    trace.ackedThrough(0, 3, 1, now);
  }
  trace.requestFailed(2, 0);
  expect(lines).toEqual(['1 accepted 1', '2 accepted 1', '2 lost n3,8,200', '2 sent n3,true', '2 confirmed n3,298', '2 no response n2']);
});

test('a pinned write keeps its time after it has left the ring, until it is no longer pinned', () => {
  const trace = new Trace({ epoch: 3, seq: 0 }, FOLLOWERS, 4);
  for (let seq = 1; seq <= 10; seq++) {
    trace.admit(recordOf(seq), 100 * seq, new Float64Array(2));
    trace.pin([2]);
  }
  expect(trace.admittedAt(2)).toBe(200);
  trace.pin([]);
  expect(trace.admittedAt(2)).toBe(700);
});

test('the blocks have the whole trace, also after the ring has wrapped', () => {
  const law = fc.property(fc.nat(3 * CAPACITY), (writes) => {
    const opening = { epoch: 3, seq: START };
    const trace = new Trace(opening, FOLLOWERS, CAPACITY);
    for (let write = 1; write <= writes; write++) trace.admit(recordOf(START + write), write, new Float64Array([1, 2]));
    const rows = trace.blocks(opening, 100).flatMap((block) => rowsOfBlock(block, FOLLOWERS.length));
    expect(rows).toEqual(trace.rows(opening, CAPACITY));
  });
  return fc.assert(law);
});
