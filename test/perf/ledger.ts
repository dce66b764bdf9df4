/**
 * `npm run bench ledger` measures the CPU time that the ledger of acknowledged writes takes for a scenario, and for one with ten times the
 * writes and restarts. Each round writes 500 keys, and restarts the leader, which is then read.
 */

import { type LedgerWrite, StepTally, type Version } from '../../src/bench/analysis/writes/entry.ts';
import { WriteLedger } from '../../src/bench/analysis/writes/ledger.ts';
import { earlierWrites, readableWrites } from '../../src/bench/analysis/writes/readable-writes.ts';
import { traitsOf } from '../../src/traits/traits.ts';
import { median } from './cluster.ts';
import { MISSED_TARGET } from './targets.ts';

const KEYS = 500;
const ROUNDS = 8;
const GROWTH = 10;
const TARGET = 15;
const REPEATS = 15;

/** The leader restarts after this many writes of a round. */
const PLACES = { 'after each load': KEYS, 'in the middle of each load': KEYS / 2 };

for (const store of ['sqlite', 'memory', 'redis'] as const) {
  for (const [place, restartAt] of Object.entries(PLACES)) {
    const pairs = Array.from({ length: REPEATS }, () => {
      // Both sides make the same number of writes, so that they collect garbage equally often.
      const smallMs = cpuMsOf(() => Array.from({ length: GROWTH }, () => play(store, ROUNDS, restartAt))) / GROWTH;
      return { smallMs, largeMs: cpuMsOf(() => play(store, GROWTH * ROUNDS, restartAt)) };
    });
    const ratio = median(pairs.map(({ smallMs, largeMs }) => largeMs / smallMs));
    const largeMs = median(pairs.map((pair) => pair.largeMs));
    console.log(`${store}, restart ${place}: ${ratio.toFixed(1)} times the CPU time (${largeMs.toFixed(0)} ms); target: at most ${TARGET}`);
    if (ratio > TARGET) process.exitCode = MISSED_TARGET;
  }
}

function cpuMsOf(work: () => unknown): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

function play(store: Parameters<typeof traitsOf>[0], rounds: number, restartAt: number): void {
  const traits = traitsOf(store);
  const ledger = new WriteLedger(traits, 'n1');
  const rows = new Map<string, { version: Version; isDeleted: boolean }>();
  let epoch = 1;
  for (let round = 0; round < rounds; round++) {
    const step = new StepTally(`load-${round}`);
    const beganMs = round * (KEYS + 1);
    // A database keeps its epoch when it restarts.
    const nextEpoch = traits.hasGateway ? epoch : epoch + 1;
    const writes = Array.from({ length: KEYS }, (_, index): LedgerWrite => {
      const version = { epoch: index < restartAt ? epoch : nextEpoch, seq: round * KEYS + index + 1 };
      const sentMs = beganMs + index;
      rows.set(`key${index}`, { version, isDeleted: false });
      return { key: `key${index}`, version, sentMs, acknowledgedMs: sentMs + 0.5, node: 'n1', quorum: 'full', kind: 'put' };
    });
    epoch = nextEpoch;
    const earlier = earlierWrites(ledger, beganMs);
    const own = ledger.add(writes, step);
    ledger.addEvent({ kind: 'restart', text: '', nodes: ['n1'], at_ms: beganMs + restartAt - 0.25, until_ms: null }, step);
    const proof = ledger.judge({ atMs: beganMs + KEYS, epoch, rows: new Map(rows), isFinal: true });
    readableWrites(ledger, { beganMs, earlier, own, proof });
    if (step.all.lost > 0) throw new Error('the ledger has found a loss, although the leader has every write');
  }
}
