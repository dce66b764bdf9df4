import { expect, test } from 'vitest';
import { INSTANT_LINK } from '../../../src/cluster/simulation/new-replica.ts';
import { LIMITS } from '../../../src/cluster/simulation/stepped-cluster.ts';
import { LeaderFreeze } from '../../../src/store/core/freeze.ts';
import { Link } from '../../../src/store/core/link.ts';
import type { ReplicateResponse } from '../../../src/store/core/message.ts';
import { Network } from '../../../src/store/core/network.ts';
import { Trace } from '../../../src/store/core/trace.ts';
import type { Version } from '../../../src/store/core/version.ts';
import { MemoryStore } from '../../../src/store/node/store/memory.ts';
import { sha256 } from '../../../src/store/node/store/sha256.ts';
import { idleHost } from './replicas.ts';

const ROWS = 1_000;
const at = (seq: number): Version => ({ epoch: 1, seq });
const EMPTY: ReplicateResponse = {
  t: 'replicated',
  incarnation: 'n2-now',
  start: 1,
  watermark: at(0),
  cursor: at(0),
  movedInEpoch: 1,
  isBlank: false,
  isCounted: true,
  newest: at(0),
  changes: 1,
};

/** Returns the number of rows of each page that fills an empty follower. */
function pageSizes(isWriting: boolean): number[] {
  const store = new MemoryStore(sha256);
  store.apply({
    records: Array.from({ length: ROWS }, (_, i) => ({ key: `k${i}`, value: '1', version: at(i + 1), quorum: 1, timestampMs: 0 })),
  });
  const sizes: number[] = [];
  const leader = {
    head: at(ROWS),
    history: [],
    trace: new Trace(at(ROWS), ['n2'], 1),
    freeze: new LeaderFreeze(),
    install: () => 0,
    replicate: (_: Link, rows: readonly unknown[]) => sizes.push(rows.length),
  };
  const host = idleHost({ scan: (range) => store.scan(range) });
  const link = new Link('n2', 0, leader, { limits: { ...LIMITS, pageRows: 10 }, network: new Network(1, new Map(), INSTANT_LINK), host });
  while (link.state !== 'stream') {
    link.pump(0, at(ROWS));
    link.onResponse(sizes.length, EMPTY, 0);
    if (isWriting) leader.head = at(leader.head.seq + 1);
    if (sizes.reduce((sum, size) => sum + size, 0) === ROWS) break;
  }
  return sizes.filter((size) => size > 0);
}

test('the pages of a catch-up grow with the rows sent so far, up to eight times their size', () => {
  expect(pageSizes(false)).toEqual([10, 10, 10, 10, 10, 12, 15, 19, 24, 30, 37, 46, 58, 72, 80, 80, 80, 80, 80, 80, 80, 77]);
});

test('the pages of a catch-up do not grow while clients write', () => {
  expect(pageSizes(true)).toEqual(Array(100).fill(10));
});
