/** What the names in thresholds mean. docs/scenario-reference.md is generated from this, and its test finds a name without a meaning. */

type Meanings = Readonly<Record<string, string>>;

const WORST_STATUS = 'the worst status of all followers';

export const ROW_MEANINGS: Meanings = {
  n: 'number of writes',
  ok: 'number of acknowledged writes',
  failed: 'number of failed writes',
  failed_share: 'fraction of the writes that failed',
  mean: 'mean latency',
  avg: 'the same as `mean`',
  med: 'median latency',
  median: 'the same as `med`',
  min: 'lowest latency',
  max: 'highest latency',
  p: 'a percentile of the latency, for example `p(99.9)`',
  rate: 'acknowledged writes per second',
  model: 'mean latency that the distributions of the delays predict',
  floor: 'mean latency that the sampled delays alone cause',
  overhead: "mean of the writes' overheads",
  overhead_p99: "99th percentile of the writes' overheads",
  replication: 'mean replication time, from the moment when the leader accepts a write until a follower confirms it',
  replication_p95: '95th percentile of the replication times',
  unacked: "number of followers' confirmations that the leader had not received when kvctl stopped waiting; one write can lack several",
  settle: 'time after the load until all followers were in sync',
  dropped: 'number of requests of the whole load that were never sent, because the cluster did not keep up with `rate`',
  lost: 'number of acknowledged writes of the whole load that are [known to be lost](verdicts.md#lost-writes) at its end',
  failed_max: 'longest time until a failed write got its response; 0 if none failed',
  gap: 'longest time without a successful write',
  level: 'number of followers that were in sync at the last acknowledgement',
  reads: 'number of reads',
  reads_failed: 'number of failed reads',
  reads_mean: 'mean latency of reads',
  reads_p95: '95th percentile of the latency of reads',
  parity: `${WORST_STATUS}, after the wait`,
  parity_at_last_ack: `${WORST_STATUS}, at the last acknowledgement`,
  verdict: 'whether the mean is reliable',
};

export const STALE_MEANINGS: Meanings = {
  reads: 'number of successful reads',
  stale: 'number of reads that returned an older value than the acknowledged one',
  share: 'fraction of the reads that were stale',
  model: 'the fraction that the delays predict',
  distance: 'absolute difference between `share` and `model`',
  gap: 'the same as `distance`',
  failed: 'number of failed writes of the step',
  failed_share: 'fraction of these writes that failed',
  reads_failed: 'number of failed reads',
};

export const PARITY_MEANINGS: Meanings = {
  match: 'number of followers that are in sync',
  lag: 'number of followers that lack only writes which may still arrive',
  mismatch: 'number of followers with wrong data',
  unreachable: 'number of followers that did not respond',
  unknown: 'number of followers whose state could not be established',
  missing: 'number of keys that followers lack',
  stale: 'number of keys of which followers have an older value',
  parity: WORST_STATUS,
};

export const WAIT_MEANINGS: Meanings = {
  lag_records: 'number of writes that the slowest follower lacks',
  lag_ms: 'age of the oldest write that a follower lacks',
  up: 'number of followers that respond to the leader',
  streaming: 'number of followers that have caught up',
  waiting_writes: 'number of writes that wait for their quorum',
  leader: 'the phase of the leader',
};
