/** Explains how the values of a report were measured and computed. Every report has this list below its results. */

import { count } from '../../lib/text.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { BenchResult, RunResult } from '../analysis/schemas/result-schema.ts';
import { STALL_MS } from '../analysis/write-outage.ts';
import type { Terms } from './document.ts';

/** Returns the terms of loads on a cluster that kvctl has started. */
export function clusterMethod(result: RunResult): Terms {
  const { sweeps, expectations } = result;
  const rows = sweeps.flatMap(({ results }) => results);
  const terms: Record<string, string> = {};
  if (sweeps.length > 0) Object.assign(terms, MEASURED);
  if (rows.some(({ lag }) => lag?.length)) Object.assign(terms, LAG);
  if (rows.some(({ reads }) => reads?.stale !== undefined)) Object.assign(terms, STALE_IN_LOAD);
  Object.assign(terms, warmUpTerms(result));
  if (sweeps.some(({ cluster }) => cluster.fsync === false)) Object.assign(terms, WITHOUT_FSYNC);
  Object.assign(terms, engineTerms(sweeps));
  if (expectations.length > 0) Object.assign(terms, EXPECTATION);
  return terms;
}

export function scenarioTerms({ timelines = [], stale_reads: stale }: RunResult): Terms {
  const terms: Record<string, string> = {};
  if (stale.length > 0) Object.assign(terms, STALE);
  if (timelines.length > 0) Object.assign(terms, OUTAGE);
  return { ...terms, ...TIME_TERMS };
}

/**
 * Describes the unmeasured writes: those at the beginning of the run, and those before each load (`workload.warmup`). Returns nothing for
 * runs that did not record their warm-up.
 */
export function warmUpTerms({ initial_warmup_writes: writes, is_warm: isWarm, rehearsals, sweeps }: RunResult): Terms {
  if (writes === undefined) return {};
  const further = Math.max(0, ...sweeps.map(({ workload }) => workload.warmup));
  const perLoad = further === 0 ? '' : `, and up to ${further} more before each load`;
  const earlier = isWarm ? ' An earlier run of the series has warmed up the cluster.' : '';
  if (writes + further === 0) return { 'Warm-up': `none.${earlier}` };
  const amount = `${count(writes, 'unmeasured write')} before the measurement${perLoad}.`;
  if (rehearsals === undefined) return { 'Warm-up': amount + earlier };
  const end = rehearsals.every((each) => each.is_steady) ? 'until its rate was steady' : 'and ended before its rate had proved steady';
  return { 'Warm-up': `${amount} The warm-up rehearsed the planned load, ${end}.` };
}

const MEASURED: Terms = {
  Latency:
    'time from the client’s request to its response, for successful writes only. With a fixed rate, ' +
    'it counts from the scheduled start of the request. Percentile p of n values is the ⌈p·n/100⌉-th smallest value.',
  '95 % interval':
    '95 % confidence interval of the mean: in about 95 of 100 runs with other seeds, it would contain the true mean. ' +
    'It is calculated from the means of ten batches with Student’s t, because slow writes often follow each other. ' +
    'It is too narrow if rare, very slow writes determine the mean.',
  Model:
    'the latency that the delays predict: the mean of the k-th smallest of N delays, one per follower. ' +
    'For uniform delays on [a, b] this is a + (b − a)·k/(N + 1). For other delays it is calculated numerically.',
  Sampling: 'mean of the k-th smallest delays that the leader drew, minus the model. It depends on the seed, and shrinks with more writes.',
  Overhead:
    'latency minus the k-th smallest delay, for each write: the cost of the software and of this machine. ' +
    'So the mean is model + sampling + overhead. Not shown if messages were lost or a disk was slowed.',
  'Replication latency':
    'time from the leader’s receipt of a write to the ack of a follower, including the delay. The values of all followers are included.',
  'Same delays': 'the seed of the simulated network is reset before each quorum, so each write has the same delays at every quorum.',
  Increase:
    'additional mean latency over the next lower quorum. Its interval compares the writes that had the same delays at both quorums.',
  Copies: 'the leader and the followers of the quorum. A write exists as long as one of its copies does.',
  'Safe failover':
    'another node becomes the leader with every acknowledged write. Writes then go on only if enough followers are left for the quorum.',
  'Out of order':
    'a message that a follower acknowledged after a newer one for the same key, by the leader’s trace. Only loads without failed writes ' +
    'are counted, and only followers that got every write as a message. A value is one key on one follower at the end of one load.',
  Parity:
    'the state at the last acknowledgement is computed from the leader’s trace: a follower lacks a key until it has acknowledged the ' +
    'newest acknowledged write of that key. Without a trace, the replicas are read after the load, and the table says how late. ' +
    'The final comparison reads the keys, values and versions of the replicas; above 10,000 keys, only if their digests differ.',
  Unreliable:
    '"?" marks a mean that is not reliable. The reason is printed below the table. ' +
    'For example, writes failed, this machine was busy or suspended, another user changed the cluster, ' +
    'or the delays are too short: the expected wait for followers must be at least five times the cost of a request itself.',
};

const WITHOUT_FSYNC: Terms = {
  Storage:
    'each node committed every write to its SQLite file, but did not wait for the disk (fsync). ' +
    'To include the disk, choose the store sqlite explicitly.',
};
const LAG: Terms = {
  Lag:
    'age of the oldest write that a follower lacks. kvctl polls the leader for it every 0.1 to 0.5 s, and adds the peaks that the trace ' +
    'and stale reads prove. Without a complete trace, or with a time in which no leader reported the lag, the greatest lag is a lower bound.',
};
const STALE_IN_LOAD: Terms = {
  'Stale read of a load':
    'a read that missed a write of its key which was acknowledged before the read was sent. Failed writes, and writes that a change of ' +
    'the leader may have lost, make no read stale. With more keys, each is written less often, so the same lag makes fewer reads stale.',
};
const STALE: Terms = {
  'Stale read':
    'a read at a follower that misses a write although the client had its acknowledgement before it sent the read. ' +
    'At quorum k, only k followers must have a write when it is acknowledged. The others return the old value until they get it. ' +
    'The model predicts a stale read if the follower’s delay for this write had not passed when the read was sent. ' +
    'A read that asks several followers is stale only if all of them miss the write.',
};
const EXPECTATION: Terms = {
  Expectation: 'a value and a limit from the scenario file. An expectation about a value that was not measured is not met.',
};
const OUTAGE: Terms = {
  Phase:
    'the time from the beginning of an action, or a change of leader, to the next one. A request counts in the phase in which it was due.',
  Outage:
    'a time in which writes were due and none succeeded. It counts if one of these writes failed, but not if it ends with the success of a ' +
    'write that was already waiting when it began. ' +
    `It also counts if it has an event and an acknowledgement was ${STALL_MS} ms overdue. ` +
    'A write is expected to take its simulated delay, or else the median latency. The report lists the events of an outage, and names no cause.',
  'Longest outage':
    'longest time without a successful write, from the beginning of a load to its last response. ' +
    'Times without a scheduled write do not count, nor does the wait for earlier writes to time out after the last one has succeeded. ' +
    'It is gap_ms in summary.csv, and gap in expectations.',
};
export const TIME_TERMS: Terms = {
  Time: 'counts from the beginning of the first step, on one monotonic clock. A mark shows when an action began; if that is unknown, when it had taken effect.',
};

export const DURABILITY_TERMS: Terms = {
  trial:
    'One write with the quorum. The leader kills itself (SIGKILL) immediately after it has passed its response to the socket, ' +
    'before it can send anything else. The leader of a real database is killed when the response has arrived. Then a random ' +
    'follower is promoted, and the client reads the write from it. The old leader restarts as a follower and is promoted again.',
  alone: 'Unsafe promotion: the follower has only its own data (--force --gather none). Expected: (N − k)/N of the writes are lost.',
  safely:
    'Safe promotion: the new leader first collects missing writes from the other followers. ' +
    'Expected: no write is lost for k ≥ 1. With k = 0 the promotion is refused, because only the leader may have the write.',
  interval:
    '95 % confidence intervals, by Wilson for percentages and by Student for means. ' +
    'Expect about one row in twenty to miss the predicted percentage by chance.',
  'same chance': 'Each unsafe trial has a safe one with the same delays and the same follower. Everything else is independent.',
  'held by':
    'Mean number of followers that had the write when the leader was killed. ' +
    'It can be more than k, because the leader sends a write to all followers before it responds.',
};

/** Explains the databases of the sweeps, with the settings to write into the configuration of a real one. */
function engineTerms(sweeps: readonly BenchResult[]): Terms {
  const termsOfEngines: Record<string, string> = {};
  for (const { cluster, results } of sweeps) {
    const { engine, store } = cluster;
    const [firstRow] = results;
    if (engine === undefined || firstRow === undefined || !traitsOf(store).hasGateway) continue;

    const settings = Object.entries(engine.settings).map(([name, value]) => `${name} = ${value}`);
    const { title } = traitsOf(store);
    termsOfEngines[title] = `${engine.version}, unmodified. What a real one needs for quorum ${firstRow.quorum}: ${settings.join('; ')}.`;
  }
  if (Object.keys(termsOfEngines).length === 0) return {};
  const text =
    'each follower of a real database has one constant delay, the i/(N + 1) quantile of --delay, because a TCP ' +
    'stream cannot reorder messages. The k-th smallest delay has the same mean as in kvctl’s own store, but no spread.';
  return { ...termsOfEngines, Delays: text };
}
