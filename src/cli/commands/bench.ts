/**
 * `kvctl bench`: measures every write quorum with the same load and the same delays. With --durability it measures how many writes are lost
 * with their leader.
 */

import { type Command, Option } from 'commander';
import { packageRoot } from '#entry';
import {
  describeDurability,
  describePlan,
  parseQuorums,
  planDurability,
  planExperiment,
  planSizes,
} from '../../bench/plan/command-plans.ts';
import { executorOf, LAB_LOAD, type LoadOptions, MAX_CLOSED_LOOP_REQUESTS, MAX_RATE, MAX_VALUE_BYTES } from '../../bench/plan/load.ts';
import type { ExperimentPlan } from '../../bench/plan/plan.ts';
import { restoreAfterKilled } from '../../bench/testbeds/cluster/open-cluster.ts';
import { TARGETS } from '../../cluster/spec/names.ts';
import { DEFAULT_DELAY, DEFAULT_FOLLOWERS, DEFAULT_SEED, parseSpec } from '../../cluster/spec/spec.ts';
import { traitsOf } from '../../databases/traits.ts';
import type { LabNode } from '../../labs/servers.ts';
import { hasComposeFile } from '../../labs/submission/files.ts';
import { parseDelays } from '../../lib/delay-plan.ts';
import { EXIT } from '../../lib/errors.ts';
import { hostsIn } from '../../lib/ping.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import { parseZones, type Zones } from '../../lib/zones.ts';
import { BUILTIN_STORES } from '../../store/api/store.ts';
import type { Context } from '../context.ts';
import { benchDatabase, type DatabaseOptions } from '../experiment/bench-database.ts';
import { benchLab, type LabBenchOptions } from '../experiment/bench-program.ts';
import { type ClusterChoiceOptions, chooseCluster, temporaryName } from '../experiment/choose-cluster.ts';
import { runRepeatedly } from '../experiment/repeat-runs.ts';
import { type ExperimentOptions, runExperiment } from '../experiment/run-experiment.ts';
import { ENGINE_CHOICES, PROMOTING_ENGINES, parseEngines, storeOption, storesOf } from '../options/engine.ts';
import { collectPeers } from '../options/external-servers.ts';
import { parseRowLimit, type RowLimit, withLimits } from '../options/fail-on.ts';
import { duration, examples, flagOf, formerName, integer, orUsage, parsedBy, path, repeatable, share, usage } from '../options/parsers.ts';
import { delaysFromPing } from '../options/ping.ts';
import { programOf } from '../options/program.ts';
import { initialWarmUpOption, withInitialWarmUp } from '../options/warm-up.ts';
import { withZones } from '../options/zones.ts';
import { clusterOf } from '../target.ts';
import { followersOf, showForecast } from '../views/forecast.ts';
import { afterwards } from '../views/plan.ts';

interface BenchOptions extends Omit<ClusterChoiceOptions, 'followers'> {
  readonly followers?: readonly number[];
  readonly quorums?: readonly number[];
  readonly engine?: readonly string[];
  readonly writes?: number;
  readonly duration?: number;
  readonly concurrency?: number;
  readonly keys: number;
  readonly valueBytes: number;
  readonly readShare: number;
  readonly rate?: number;
  readonly warmup: number;
  readonly initialWarmup?: number;
  readonly out?: string;
  readonly open?: boolean;
  readonly waitTimeout?: number;
  readonly durability?: boolean;
  /** A file with what `ping` printed, or that text itself. */
  readonly ping?: string;
  readonly trials?: number;
  readonly runs?: number;
  readonly dryRun?: boolean;
  readonly failOn: readonly RowLimit[];
  readonly zones?: Zones;
  readonly database?: string;
  readonly separateLoads?: boolean;
  readonly restore?: boolean;
  readonly follower?: readonly LabNode[];
  readonly quorumCmd?: string;
  readonly mapping?: string;
  readonly trust?: boolean;
}

const SEPARATE_LOADS = new Option('--separate-loads', 'with --database: write separately for each quorum of an SQL database');
/** Each trial takes about a second. */
const MAX_TRIALS = 10_000;
const DEFAULT_TRIALS = 20;
const MAX_RUNS = 100;
/**
 * Half of the delays of the course's lab, to save time. They are still long compared with a round trip, so that few records leave the
 * leader besides those that the quorum waits for.
 */
const DURABILITY_DELAY = '0-500';
/** Each write is kept in memory until the report is made, with some hundred bytes. */
const MAX_WRITES = 10_000_000;

export function describe(command: Command): void {
  command
    .argument('[directory]', 'your own program: a directory with a Compose file (default: nodes of kvctl)')
    .option(
      '--quorums <list>',
      'quorums to measure, in this order: 1-5 or 1,3,5 (default: 1 to the number of followers)',
      parsedBy(parseQuorums),
    )
    .addOption(new Option('--quorum <list>', 'the same as --quorums').argParser(parsedBy(parseQuorums)).conflicts('quorums'))
    .option('--writes <n>', `writes per quorum (default: ${LAB_LOAD.writes}, or no limit with --duration)`, integer(1))
    .option('--duration <duration>', 'duration per quorum, for example 30s', duration)
    .option(
      '--concurrency <n>',
      `requests in flight (default: ${LAB_LOAD.concurrency}, or 1 with --database)`,
      integer(1, MAX_CLOSED_LOOP_REQUESTS),
    )
    .option('--rate <n>', 'requests per second, sent without waiting for responses (open loop)', parsedBy(rate))
    .option('--keys <n>', 'number of keys', integer(1), LAB_LOAD.keys)
    .option('--value-bytes <n>', 'size of each value in bytes', integer(0, MAX_VALUE_BYTES), LAB_LOAD.valueBytes)
    .option('--read-share <share>', 'additional reads, as a fraction of all requests, for example 0.5', share, LAB_LOAD.readShare)
    .addOption(initialWarmUpOption())
    .option('--warmup <n>', 'further unmeasured writes before each quorum', integer(0), LAB_LOAD.warmup)
    .option(
      '--followers <n>',
      `followers of the temporary cluster (default: ${DEFAULT_FOLLOWERS}); with --engine etcd also a list, 2,4,6`,
      parsedBy(parseSizes),
    )
    .option(
      '--delay <delays>',
      'simulated round-trip time to each follower in ms; ' +
        `exceptions follow: 0-1000,n2=5,n3=lognormal:20,0.5 (default: ${DEFAULT_DELAY}; a running cluster keeps its own)`,
    )
    .option('--ping <file>', 'delays from the output of `ping`, one host per follower; - reads stdin')
    .option('--zones <list>', 'which nodes fail together, for example n1=a,n2=a,n3=b', parsedBy(parseZones))
    .addOption(new Option('--store <kind>', 'store of the temporary cluster (default: sqlite)').choices(BUILTIN_STORES))
    .option('--engine <list>', `store or database, or several: ${ENGINE_CHOICES.join(',')}`, parsedBy(parseEngines))
    .option('--database <url>', 'benchmark an existing database, for example postgres://bench@db1.internal/test (docs/choose-a-quorum.md)')
    .addOption(SEPARATE_LOADS)
    .addOption(formerName('--change-settings', SEPARATE_LOADS))
    .option('--follower <url>', 'with --leader URL: followers of your own program, for example URL,name=URL', collectPeers)
    .option('--quorum-cmd <command>', 'with --follower: a shell command that sets the quorum {quorum}, for example by a restart')
    .option('--mapping <file>', 'description of an HTTP API that is not detected (docs/check.md)', path)
    .option('--trust', 'run a Compose file without restrictions')
    .option('--port <port>', 'port of n1 of the temporary cluster', integer(0))
    .addOption(new Option('--target <kind>', 'where the temporary cluster runs (default: local)').choices(TARGETS))
    .option('--seed <n>', `seed of keys and delays (default: ${DEFAULT_SEED}, or the cluster's)`, integer(0))
    .option('--wait-timeout <duration>', 'timeout for the nodes to become ready (default: 30s)', duration)
    .option(
      '--durability',
      `count lost writes: kill the leader at the ack, promote a follower, read the write (delay: ${DURABILITY_DELAY})`,
    )
    .option(
      '--trials <n>',
      `with --durability: trials per quorum and kind of promotion (default: ${DEFAULT_TRIALS})`,
      integer(1, MAX_TRIALS),
    )
    .option('--runs <n>', 'repeat the whole benchmark n times and show the spread between runs', integer(1, MAX_RUNS))
    .addOption(
      repeatable(
        '--fail-on <limit>',
        'exit with 99 if a row exceeds this limit, for example "p(95)>200" in ms (repeatable)',
        parsedBy(parseRowLimit),
      ),
    )
    .option('--restore', 'restore the settings that a killed run has left, and measure nothing')
    .option('--dry-run', 'print the estimated latency of each quorum, and start nothing')
    .option('--out <dir>', 'directory of the run (default: runs/<time>-bench)', path)
    .option('--open', 'open the report in the browser')
    .addHelpText(
      'after',
      examples(
        'kvctl bench --quorums 1-5',
        'kvctl bench --quorums 1-5 --delay 0-400',
        'kvctl bench my-lab',
        'kvctl bench --dry-run --delay n2=0.4,n3=0.9,n4=12',
        'kvctl bench --quorums 3 --rate 50 --duration 30s',
        'kvctl bench --quorums 3 --runs 5',
        'kvctl bench --quorums 3 --fail-on "p(95)>200" --fail-on "failed>0"',
        'kvctl bench --durability --quorums 0-5',
        'kvctl bench --database postgres://bench@db1.internal/test --dry-run',
      ) +
        '\n\nBenchmarks the running cluster, or a temporary one if none is running.' +
        '\nWith --durability, it always uses a temporary cluster.' +
        '\nCtrl-C ends it early, and reports what was measured until then.' +
        '\nA running cluster gets its quorum and delays back at the end. If the run was killed, --restore does that.' +
        '\nExit codes: 0 ok, 1 writes failed, 3 a replica is wrong or a safe promotion lost a write, ' +
        '5 a mean is not reliable (without --fail-on), 99 a limit of --fail-on was exceeded, 105 interrupted.',
    );
}

/** The options as commander has parsed them. */
type TypedOptions = BenchOptions & { readonly quorum?: readonly number[] };

/** Returns the options with `--quorum` as `--quorums`. */
export function benchOptions({ quorum, ...options }: TypedOptions): BenchOptions {
  return quorum === undefined ? options : { ...options, quorums: quorum };
}

export async function run(context: Context, typed: TypedOptions, directory?: string): Promise<number> {
  const options = benchOptions(typed);
  const program = programOf(context, options, directory);
  if (program !== null) return benchLab(context, program, labOptions(options));
  if (options.restore && isAlone(options)) return restoreSettings(context);
  if (isInProgram())
    context.out.note(`this directory has a Compose file: ${suggest('bench .')} measures its program, and this run measures nodes of kvctl`);
  if (options.database !== undefined) return benchDatabase(context, databaseOptions(context, options, options.database));
  const { runs, isForecast, ...experiment } = await measurementOf(context, options);
  if (isForecast) {
    const description = [...describePlan(experiment.plan, runs), ...afterwards(experiment)];
    context.out.result(showForecast(context.out, experiment.plan, description, runs));
    return EXIT.ok;
  }
  return runs === 1 ? runExperiment(context, experiment) : runRepeatedly(context, experiment, runs, (plan) => describePlan(plan));
}

/** Throws `usage` for options that describe a cluster of kvctl. */
export function labOptions(options: BenchOptions): LabBenchOptions {
  const {
    quorums = null,
    seed = DEFAULT_SEED,
    runs = 1,
    dryRun: isForecast = false,
    out,
    open: openReport,
    failOn,
    delay,
    ...others
  } = options;
  const strange = NOT_OF_PROGRAMS.find((name) => options[name] !== undefined);
  if (strange !== undefined) throw usage(`${flagOf(strange)}: expected only for nodes of kvctl, and not with a program of your own`);
  const { mapping, trust, follower, quorumCmd } = others;
  return {
    ...(mapping === undefined ? {} : { mapping }),
    ...(trust === undefined ? {} : { trust }),
    ...(follower === undefined ? {} : { follower }),
    ...(quorumCmd === undefined ? {} : { quorumCmd }),
    quorums,
    delay: delay ?? null,
    load: loadOf(others),
    seed,
    runs,
    isForecast,
    out,
    openReport,
    failOn,
  };
}

const NOT_OF_PROGRAMS = [
  'initialWarmup',
  'followers',
  'ping',
  'zones',
  'store',
  'engine',
  'database',
  'separateLoads',
  'port',
  'target',
  'waitTimeout',
  'durability',
  'trials',
  'restore',
] as const;

/** Returns true if the current directory seems to be the user's own program. */
function isInProgram(): boolean {
  const directory = process.cwd();
  return directory !== packageRoot && hasComposeFile(directory);
}

/** Returns true if no option is given beside --restore. */
function isAlone(options: BenchOptions): boolean {
  const { keys, valueBytes, readShare, warmup } = LAB_LOAD;
  const defaults: Readonly<Record<string, unknown>> = { keys, valueBytes, readShare, warmup, failOn: [], restore: true };
  return Object.entries(options).every(([name, value]) => `${value}` === `${defaults[name]}`);
}

async function restoreSettings(context: Context): Promise<number> {
  const { out } = context;
  const failures = await restoreAfterKilled(await clusterOf(context));
  for (const failure of failures ?? []) out.warn(failure);
  const text = failures === null ? 'nothing to restore: no run on this cluster was killed' : 'restored the quorum and the delays';
  if (failures?.length) return EXIT.error;
  out.result({ table: () => text, json: { restored: failures !== null } });
  return EXIT.ok;
}

export interface Measurement extends ExperimentOptions {
  readonly runs: number;
  /** True if nothing is to be started. */
  readonly isForecast: boolean;
}

/** Adds the delays of `--ping`, of which each host is a follower. Throws `usage` if another number of followers is asked for. */
function withDelays(options: Omit<BenchOptions, 'ping'>, delay: string): Omit<BenchOptions, 'ping'> {
  const hosts = hostsIn(delay);
  const { followers = [hosts] } = options;
  if (`${followers}` !== `${hosts}`)
    throw usage(`--ping: the output has ${count(hosts, 'host')}, but --followers is ${followers}: each host is a follower`);
  return { ...options, delay, followers };
}

/** `--delay n2=5` names all followers, as `n2=5,n3=9` does. */
function withOnlyFollower(options: Omit<BenchOptions, 'ping'>): Omit<BenchOptions, 'ping'> {
  const parsed = parseDelays(options.delay ?? DEFAULT_DELAY);
  const isOnly = parsed.ok && parsed.value.all === null && `${[...parsed.value.perNode.keys()]}` === 'n2';
  return isOnly && options.followers === undefined ? { ...options, followers: [1] } : options;
}

/** Returns all that the options ask for. Whatever is not in it has no effect. Throws `usage`. */
export async function measurementOf(context: Context, { ping, ...given }: BenchOptions): Promise<Measurement> {
  if (ping !== undefined && given.delay !== undefined) throw usage('--ping: expected no --delay beside it');
  const options = ping === undefined ? withOnlyFollower(given) : withDelays(given, await delaysFromPing(context, ping));
  const { waitTimeout, out, open: openReport, runs = 1, dryRun: isForecast = false } = options;
  const how = { waitTimeout, out, openReport, runs, isForecast };
  if (options.separateLoads) throw usage('--separate-loads: expected only with --database');
  if (options.restore) throw usage('--restore: expected no other option, because nothing is measured');
  if (!options.durability) {
    if (options.trials !== undefined) throw usage('--trials: expected only with --durability');
    const planned = await planOf(context, options);
    const plan = withZones(withLimits(withInitialWarmUp(planned.plan, options.initialWarmup), options.failOn), options.zones);
    return { ...planned, plan, description: describePlan(plan), ...how };
  }
  refuseLoad(options);
  if (options.zones !== undefined) throw usage('--zones: expected none with --durability, which recommends no quorum');
  if (options.failOn.length > 0) throw usage('--fail-on: expected none with --durability, which measures no latencies');
  if (isForecast || runs > 1) {
    const [name, why] = isForecast ? ['--dry-run', 'which forecasts latencies'] : ['--runs', 'where --trials says how often'];
    throw usage(`${name}: expected none with --durability, ${why}`);
  }
  const plan = durabilityPlan(context, options);
  return { plan, description: describeDurability(plan), ...how };
}

/** Returns the plan of a run on an existing database. Throws `usage` for options that describe a cluster. */
export function databaseOptions({ remote }: Context, options: BenchOptions, database: string): DatabaseOptions {
  const {
    quorums = null,
    seed = DEFAULT_SEED,
    runs = 1,
    dryRun: isForecast = false,
    separateLoads: hasSeparateLoads = false,
    out,
    open: openReport,
    failOn,
    zones,
    initialWarmup: initialWarmUp,
    ...others
  } = options;
  const strange = OF_CLUSTERS.find((name) => others[name] !== undefined);
  if (strange !== undefined || remote !== null) {
    const name = strange === undefined ? '--leader' : flagOf(strange);
    throw usage(`${name}: expected none with --database, because an existing database has its own replicas and network`);
  }
  const load = loadOf({ ...others, concurrency: others.concurrency ?? 1 });
  return { database, quorums, seed, runs, isForecast, hasSeparateLoads, out, openReport, load, failOn, zones, initialWarmUp };
}

const OF_CLUSTERS = [
  'followers',
  'delay',
  'ping',
  'store',
  'engine',
  'port',
  'target',
  'waitTimeout',
  'durability',
  'trials',
  'restore',
] as const;

/** Returns the plan, and how to open its cluster unless that is made for the run. Throws `usage`. */
async function planOf(context: Context, options: BenchOptions): Promise<Pick<ExperimentOptions, 'plan' | 'open'>> {
  const load = loadOf(options);
  const { quorums = null, engine: engines = [], followers: sizes = [] } = options;
  if (engines.length > 1) return { plan: enginesPlan(context, options, load) };
  if (sizes.length > 1) return { plan: sizesPlan(context, options, load) };
  const { cluster, seed, delay, ...opening } = await chooseCluster(context, clusterOptions(options), options.dryRun);
  const store = cluster.kind === 'own' ? cluster.spec.store : cluster.view.store;
  const { title, onlyQuorum } = traitsOf(store);
  const only = onlyQuorum === null ? null : [onlyQuorum(followersOf({ cluster }))];
  if (only !== null && quorums !== null && `${quorums}` !== `${only}`) {
    const advice = 'omit --quorums, and measure several numbers of followers with --followers 2,4,6';
    throw usage(`--quorums: expected ${only}, because ${title} always waits for a majority, got ${quorums}: ${advice}`);
  }
  // With one follower, the choice is between asynchronous and synchronous replication.
  const wantsAdvice = options.zones !== undefined || (engines.length > 0 && cluster.kind === 'own');
  const usual = only ?? (wantsAdvice && followersOf({ cluster }) === 1 ? [0, 1] : null);
  return { plan: orUsage(planExperiment({ cluster, seed, delay, quorums: quorums ?? usual, load })), ...opening };
}

/** Returns the options that describe a cluster, with the first one of several engines. Throws `usage` for several sizes. */
function clusterOptions({
  followers: sizes = [],
  engine: [engine] = [],
  store,
  delay,
  port,
  seed,
  target,
}: BenchOptions): ClusterChoiceOptions {
  if (sizes.length > 1) throw usage(`--followers: expected one number here, got ${sizes}: only \`--engine etcd\` compares several`);
  const [followers] = sizes;
  const given = Object.entries({ followers, delay, port, seed, target }).filter(([, value]) => value !== undefined);
  const kinds = { ...(engine === undefined ? {} : { engine }), ...(store === undefined ? {} : { store }) };
  return { ...Object.fromEntries(given), ...storeOption(kinds) };
}

/** Parses `5` or `2,4,6`. */
function parseSizes(text: string): Result<readonly number[]> {
  const sizes = text.split(',').map(Number);
  const isWhole = /^ *\d+ *(, *\d+ *)*$/.test(text) && new Set(sizes).size === sizes.length;
  return isWhole ? ok(sizes) : fail(`expected a number of followers, or several with commas between them, got ${JSON.stringify(text)}`);
}

/** Returns the plan that compares clusters of different sizes. Throws `usage`. */
function sizesPlan({ remote }: Context, options: BenchOptions, load: LoadOptions): ExperimentPlan {
  const { followers: sizes = [], quorums, engine: [engine] = [] } = options;
  const [store = 'sqlite'] = storesOf(engine === undefined ? [] : [engine]);
  const { title, onlyQuorum } = traitsOf(store);
  if (onlyQuorum === null || remote !== null) {
    const why = 'use a scenario with `sweep: { followers: [2, 4] }` to compare other clusters';
    throw usage(`--followers takes several numbers only with --engine etcd: ${why}`);
  }
  if (quorums !== undefined) throw usage(`--quorums: expected none, because ${title} always waits for a majority`);
  const spec = parseSpec({ ...clusterOptions({ ...options, followers: sizes.slice(0, 1) }), name: temporaryName('bench') });
  return orUsage(planSizes(spec, sizes, load));
}

/** Returns the plan that compares databases. Each gets a cluster of its own, even if one is running. Throws `usage`. */
function enginesPlan({ remote }: Context, options: BenchOptions, load: LoadOptions): ExperimentPlan {
  if (remote !== null) throw usage('--engine: expected no --leader with several engines, which are started for the run');
  const { engine: engines = [], quorums = null, store, ...others } = options;
  const stores = storesOf(engines, store);
  const alone = stores.find((store) => traitsOf(store).onlyQuorum !== null);
  if (alone !== undefined) {
    const why = 'because it has no quorum to change: its runs compare numbers of followers';
    throw usage(`--engine: expected ${alone} alone, ${why}`);
  }
  const spec = parseSpec({ seed: DEFAULT_SEED, ...clusterOptions(others), store: stores[0], name: temporaryName('bench') });
  return orUsage(planExperiment({ cluster: { kind: 'own', spec }, stores, seed: spec.seed, delay: null, quorums, load }));
}

/** Throws `usage`. */
function durabilityPlan({ remote }: Context, { quorums, trials = DEFAULT_TRIALS, ...options }: BenchOptions): ExperimentPlan {
  if (remote !== null) {
    throw usage('--durability: expected no --leader, because it kills the leader of a cluster of its own');
  }
  const spec = parseSpec({ delay: DURABILITY_DELAY, ...clusterOptions(options), name: temporaryName('durability') });
  if ((options.engine?.length ?? 0) > 1) throw usage(`--durability measures one engine at a time, got --engine ${options.engine}`);
  if (traitsOf(spec.store).successor === 'elected') {
    const why = `${options.engine} cannot promote a member that lacks writes`;
    throw usage(`--durability cannot be used with --engine ${options.engine}, because ${why}: use one of ${PROMOTING_ENGINES.join(', ')}`);
  }
  if (spec.target !== 'local') {
    const why = 'kvctl can crash only a local process in the middle of a write';
    throw usage(`--durability: expected --target local, got ${spec.target}: ${why}`);
  }
  return orUsage(planDurability({ spec, quorums: quorums ?? null, trials }));
}

/** Throws `usage` for options that describe a load, because each trial is a single write. */
function refuseLoad({ writes, duration, rate, concurrency, initialWarmup, ...options }: BenchOptions): void {
  const defaults = (['keys', 'valueBytes', 'readShare', 'warmup'] as const).filter((name) => options[name] !== LAB_LOAD[name]);
  const given = Object.entries({ writes, duration, rate, concurrency, initialWarmup }).flatMap(([name, value]) =>
    value === undefined ? [] : [name],
  );
  const [first] = [...given, ...defaults];
  if (first !== undefined)
    throw usage(`${flagOf(first)}: expected none with --durability, because each trial is one write: set their number with --trials`);
}

function loadOf(options: Omit<BenchOptions, 'failOn'>): LoadOptions {
  const { concurrency = LAB_LOAD.concurrency, keys, valueBytes, readShare, warmup } = options;
  const durationMs = options.duration ?? null;
  const writes = options.writes ?? (durationMs === null ? LAB_LOAD.writes : null);
  if (durationMs === null && (writes ?? 0) > MAX_WRITES) {
    throw usage(`--writes: expected at most ${MAX_WRITES} without --duration, because all are kept in memory, got ${writes}`);
  }
  const rate = options.rate ?? null;
  const executor = executorOf({ rate, writes });
  return { ...LAB_LOAD, executor, writes, durationMs, concurrency, keys, valueBytes, readShare, rate, warmup };
}

/** Parses requests per second. Fractions are allowed, for one request every ten seconds. */
function rate(text: string): Result<number> {
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN;
  return value > 0 && value <= MAX_RATE
    ? ok(value)
    : fail(`expected requests per second above 0, like 50 or 0.5, got ${JSON.stringify(text)}`);
}
