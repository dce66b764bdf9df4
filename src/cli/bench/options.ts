/** The options of `kvctl bench`, in the groups of its help. modes.ts checks which of them may be used together. */

import { type Command, Option } from 'commander';
import { parseQuorums } from '../../bench/plan/command-plans.ts';
import { executorOf, LAB_LOAD, type LoadOptions, MAX_CLOSED_LOOP_REQUESTS, MAX_RATE, MAX_VALUE_BYTES } from '../../bench/plan/load.ts';
import { TARGETS } from '../../cluster/spec/names.ts';
import { DEFAULT_DELAY, DEFAULT_FOLLOWERS, DEFAULT_SEED } from '../../cluster/spec/spec.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { listItems } from '../../lib/text.ts';
import { parseZones, type Zones } from '../../lib/zones.ts';
import { BUILTIN_STORES } from '../../store/api/store.ts';
import { ENGINE_CHOICES, parseEngines } from '../options/engine.ts';
import { expectOption, parseRowLimit, type RowLimit } from '../options/fail-on.ts';
import { duration, integer, parsedBy, path, repeatable, share, usage } from '../options/parsers.ts';
import { runsOption } from '../options/runs.ts';
import { initialWarmUpOption } from '../options/warm-up.ts';

export interface BenchOptions {
  readonly quorums?: readonly number[];
  readonly seed?: number;
  readonly out?: string;
  readonly open?: boolean;

  readonly writes?: number;
  readonly duration?: number;
  readonly concurrency?: number;
  readonly rate?: number;
  readonly keys: number;
  readonly valueBytes: number;
  readonly readShare: number;
  readonly readFrom: string;
  readonly readQuorum: number;
  readonly warmup: number;
  readonly initialWarmup?: number;
  readonly runs?: number;
  readonly failOn: readonly RowLimit[];
  readonly dryRun?: boolean;

  readonly followers?: readonly number[];
  readonly delay?: string;
  /** A file with the output of `ping`, or that text itself. */
  readonly ping?: string;
  readonly zones?: Zones;
  readonly store?: string;
  readonly engine?: readonly string[];
  readonly port?: number;
  readonly target?: string;
  readonly waitTimeout?: number;
  readonly restore?: boolean;

  readonly durability?: boolean;
  readonly trials?: number;
}

export type BenchOption = keyof BenchOptions;

/** The options as commander has parsed them, including the alias `--quorum`. */
export type RawBenchOptions = BenchOptions & { readonly quorum?: readonly number[] };

/** The options of all modes that measure latencies. */
export const LATENCY_OPTIONS: readonly BenchOption[] = [
  'quorums',
  'seed',
  'out',
  'open',
  'writes',
  'duration',
  'concurrency',
  'rate',
  'keys',
  'valueBytes',
  'readShare',
  'warmup',
  'runs',
  'failOn',
  'dryRun',
];

/** The options that describe a temporary cluster. */
export const CLUSTER_OPTIONS: readonly BenchOption[] = ['followers', 'delay', 'ping', 'store', 'engine', 'port', 'target', 'waitTimeout'];

export const DEFAULT_TRIALS = 20;
/** Each trial takes about a second. */
const MAX_TRIALS = 10_000;
/**
 * Half of the default delays, to save time. They are still long compared with a round trip, so that few records leave the leader
 * besides those that the quorum waits for.
 */
export const DURABILITY_DELAY = '0-500';
/** Each write is kept in memory until the report is made, and takes a few hundred bytes. */
const MAX_WRITES = 10_000_000;

export function addBenchOptions(command: Command): void {
  command
    .optionsGroup('Every benchmark:')
    .option(
      '--quorums <list>',
      'quorums to measure, in this order: 1-5 or 1,3,5 (default: 1 to the number of followers)',
      parsedBy(parseQuorums),
    )
    .addOption(new Option('--quorum <list>', 'the same as --quorums').argParser(parsedBy(parseQuorums)).conflicts('quorums'))
    .option('--seed <n>', `seed of keys and delays (default: ${DEFAULT_SEED}, or the cluster's)`, integer(0))
    .option('--out <dir>', 'directory of the run (default: runs/<time>-bench)', path)
    .option('--open', 'open the report in the browser');
  command
    .optionsGroup('Load and limits (not with --durability):')
    .option('--writes <n>', `writes per quorum (default: ${LAB_LOAD.writes}, or as many as fit into --duration)`, integer(1))
    .option('--duration <duration>', 'duration per quorum, for example 30s', duration)
    .option(
      '--concurrency <n>',
      `requests in flight (default: ${LAB_LOAD.concurrency}, or 1 with --database)`,
      integer(1, MAX_CLOSED_LOOP_REQUESTS),
    )
    .option('--rate <n>', 'requests per second, sent without waiting for responses (open loop)', parsedBy(parseRate))
    .option('--keys <n>', 'number of keys', integer(1), LAB_LOAD.keys)
    .option('--value-bytes <n>', 'size of each value in bytes', integer(0, MAX_VALUE_BYTES), LAB_LOAD.valueBytes)
    .option('--read-share <fraction>', 'additional reads, as a fraction of all requests, for example 0.5', share, LAB_LOAD.readShare)
    .option('--read-from <nodes>', 'nodes that get the reads, for example followers', (text) => text.trim(), LAB_LOAD.readFrom)
    .option('--read-quorum <n>', 'how many of these nodes each read asks, for example 2', integer(1), LAB_LOAD.readQuorum)
    .addOption(initialWarmUpOption())
    .option('--warmup <n>', 'further unmeasured writes before each quorum', integer(0), LAB_LOAD.warmup)
    .addOption(runsOption('benchmark'))
    .addOption(expectOption('exit with 99 unless every row meets this, for example "p(95) < 2000" in ms (repeatable)', parseRowLimit))
    .addOption(
      repeatable(
        '--fail-on <limit>',
        'exit with 99 if this is true of a row, for example "p(95) > 2000" in ms (repeatable)',
        parsedBy(parseRowLimit),
      ),
    )
    .option('--dry-run', 'print the estimated latency of each quorum, and start nothing');
  command
    .optionsGroup('A cluster of kvctl (the default):')
    .option(
      '--followers <counts>',
      `followers of the temporary cluster (default: ${DEFAULT_FOLLOWERS}); with --engine etcd also a list, 2,4,6`,
      parsedBy(parseFollowerCounts),
    )
    .option(
      '--delay <delays>',
      'simulated round-trip time to each follower in ms, for example 50 or 0-1000; ' +
        `with single followers: 0-1000,n2=5,n3=lognormal:20,0.5 (default: MIN_DELAY to MAX_DELAY, or ${DEFAULT_DELAY}; a running cluster keeps its own)`,
    )
    .option('--ping <file>', 'delays from the output of `ping`, one host per follower; - reads stdin')
    .option('--zones <list>', 'which nodes fail together, for example n1=a,n2=a,n3=b', parsedBy(parseZones))
    .addOption(
      new Option('--store <kind>', 'store of the temporary cluster; naming sqlite turns on its fsync, which is off by default').choices(
        BUILTIN_STORES,
      ),
    )
    .option('--engine <list>', `store or database, or several: ${ENGINE_CHOICES.join(',')}`, parsedBy(parseEngines))
    .option('--port <port>', 'port of n1 of the temporary cluster', integer(0))
    .addOption(new Option('--target <kind>', 'where the temporary cluster runs (default: local)').choices(TARGETS))
    .option('--wait-timeout <duration>', 'timeout for the nodes to become ready (default: 30s)', duration)
    .option('--restore', "only remove benchmarks' keys, and restore a killed run's settings");
  command
    .optionsGroup('Lost writes, on a temporary cluster:')
    .option(
      '--durability',
      `measure data loss: kill the leader at the ack, promote a follower, read the write (delay: ${DURABILITY_DELAY})`,
    )
    .option('--trials <n>', `trials per quorum and kind of promotion (default: ${DEFAULT_TRIALS})`, integer(1, MAX_TRIALS));
}

/** Returns the options with `--quorum` as `--quorums`. */
export function withoutAliases({ quorum, ...options }: RawBenchOptions): BenchOptions {
  return quorum === undefined ? options : { ...options, quorums: quorum };
}

const DEFAULTS: Partial<BenchOptions> = {
  concurrency: LAB_LOAD.concurrency,
  keys: LAB_LOAD.keys,
  valueBytes: LAB_LOAD.valueBytes,
  readShare: LAB_LOAD.readShare,
  readFrom: LAB_LOAD.readFrom,
  readQuorum: LAB_LOAD.readQuorum,
  warmup: LAB_LOAD.warmup,
  runs: 1,
};

/** Returns the options that differ from their defaults. */
export function givenOptions(options: BenchOptions): BenchOption[] {
  const names = Object.keys(options) as BenchOption[];
  return names.filter((name) => {
    const value = options[name];
    return Array.isArray(value) ? value.length > 0 : value !== DEFAULTS[name];
  });
}

/** Returns the workload with which each quorum is measured. Throws `usage`. */
export function loadOf(options: BenchOptions, defaultConcurrency = LAB_LOAD.concurrency): LoadOptions {
  const { concurrency = defaultConcurrency, keys, valueBytes, readShare, readFrom, readQuorum, warmup } = options;
  if (readFrom !== LAB_LOAD.readFrom && readShare === 0) throw usage('--read-from requires reads: add --read-share 0.5, for example');
  const durationMs = options.duration ?? null;
  const writes = options.writes ?? (durationMs === null ? LAB_LOAD.writes : null);
  if (durationMs === null && (writes ?? 0) > MAX_WRITES) {
    throw usage(`--writes: expected at most ${MAX_WRITES} without --duration, because all are kept in memory, got ${writes}`);
  }
  const rate = options.rate ?? null;
  const executor = executorOf({ rate, writes });
  return { ...LAB_LOAD, executor, writes, durationMs, concurrency, keys, valueBytes, readShare, readFrom, readQuorum, rate, warmup };
}

/** Parses requests per second. Fractions are allowed, for one request every ten seconds. */
function parseRate(text: string): Result<number> {
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN;
  return value > 0 && value <= MAX_RATE
    ? ok(value)
    : fail(`expected requests per second above 0, like 50 or 0.5, got ${JSON.stringify(text)}`);
}

/** Parses `5` or `2,4,6`. */
function parseFollowerCounts(text: string): Result<readonly number[]> {
  const sizes = listItems(text).map(Number);
  const isValid = /^ *\d+ *(, *\d+ *)*$/.test(text) && new Set(sizes).size === sizes.length;
  return isValid ? ok(sizes) : fail(`expected a number of followers, or several with commas between them, got ${JSON.stringify(text)}`);
}
