/** `kvctl bench --database`: reads what an existing database is like, reports what a run would do there, and plans it. */

import type { Command } from 'commander';
import { checkLoad, type LoadOptions } from '../../../bench/plan/load.ts';
import { requestLimitWarnings } from '../../../bench/plan/request-limit.ts';
import type { AddedMode } from '../../../cli/bench/mode.ts';
import { type BenchOptions, LATENCY_OPTIONS, loadOf } from '../../../cli/bench/options.ts';
import type { Context } from '../../../cli/context.ts';
import { runRepeatedly } from '../../../cli/experiment/repeat-runs.ts';
import { type ExperimentOptions, runAndPrint } from '../../../cli/experiment/run-and-print.ts';
import { type RowLimit, withLimits } from '../../../cli/options/fail-on.ts';
import { orUsage, usage } from '../../../cli/options/parsers.ts';
import { withZones } from '../../../cli/options/zones.ts';
import { afterwards } from '../../../cli/views/plan.ts';
import { DEFAULT_SEED } from '../../../cluster/spec/spec.ts';
import { EXIT, KvctlError } from '../../../lib/errors.ts';
import { list } from '../../../lib/text.ts';
import type { Zones } from '../../../lib/zones.ts';
import { MEASURED_DATABASES } from '../../../store/api/store.ts';
import { quorumLimit, type StoreTraits, traitsOf, whyQuorumRefused } from '../../../traits/traits.ts';
import { parseAddress, withoutPassword } from '../address.ts';
import { type ExternalDatabase, type FoundDatabase, requireWritable } from './existing.ts';
import { openExisting } from './open.ts';
import { DATABASE_RUN } from './run-kind.ts';
import { describeDatabase } from './testbed/describe-plan.ts';
import { isOneByOne, planDatabase } from './testbed/plan.ts';
import { spaceProblem } from './testbed/space.ts';
import { DatabaseTestbed } from './testbed/testbed.ts';
import { subjectsOf } from './testbed/threshold-subjects.ts';

interface DatabaseRequest extends Pick<ExperimentOptions, 'out' | 'openReport'> {
  /** The address as it was typed. */
  readonly database: string;
  readonly quorums: readonly number[] | null;
  readonly load: LoadOptions;
  readonly seed: number;
  /** True if each quorum is measured with separate writes. Despite the name of the option, no setting is changed. */
  readonly hasSeparateLoads: boolean;
  readonly runs: number;
  readonly failOn: readonly RowLimit[];
  readonly zones: Zones | undefined;
  readonly initialWarmUp: number | undefined;
  /** True for `--dry-run`: only reads. */
  readonly isForecast: boolean;
}

interface Options extends BenchOptions {
  readonly database?: string;
  readonly separateLoads?: boolean;
}

export const DATABASE_MODE: AddedMode<DatabaseRequest, Options> = {
  feature: 'databases',
  selectedBy: '--database',
  options: [...LATENCY_OPTIONS, 'database', 'separateLoads', 'zones', 'initialWarmup'],
  describe,
  isSelected: (_context, { database }) => database !== undefined,
  prepare,
  run,
};

function describe(command: Command): void {
  command
    .optionsGroup('An existing database:')
    .option(
      '--database <url>',
      'benchmark an existing database, for example postgres://bench@db1.internal/test (docs/existing-database.md)',
    )
    .option('--separate-loads', 'write separately for each quorum of an SQL database');
}

function prepare({ remote }: Context, options: Options): DatabaseRequest {
  if (remote !== null) throw usage('--leader cannot be used with --database');
  const { database = '', quorums = null, seed = DEFAULT_SEED, runs = 1, out, failOn, zones } = options;
  return {
    database,
    quorums,
    seed,
    runs,
    out,
    failOn,
    zones,
    load: loadOf(options, 1),
    isForecast: options.dryRun ?? false,
    hasSeparateLoads: options.separateLoads ?? false,
    openReport: options.open,
    initialWarmUp: options.initialWarmup,
  };
}

/** Throws `usage`, `unreachable` and `not_ready`. */
async function run(context: Context, options: DatabaseRequest): Promise<number> {
  const address = orUsage(parseAddress(options.database), '--database: ');
  orUsage(checkLoad(options.load, (field) => `--${field.replace('_', '-')}`));
  const database = await openExisting(address);
  // The first run takes this connection over, so that it has the distance which the plan has shown.
  const unused = [database];
  try {
    return await planAndRun(context, options, database, async () => unused.pop() ?? openExisting(address));
  } finally {
    await unused.pop()?.close();
  }
}

async function planAndRun(
  context: Context,
  options: DatabaseRequest,
  { found, levels }: ExternalDatabase,
  connect: () => Promise<ExternalDatabase>,
): Promise<number> {
  const { load, seed, runs, isForecast, out, openReport } = options;
  if (!isForecast) requireWritable(found);
  const planned = planDatabase({ found, load, seed, rows: rowsOf(found, options), levels, initialWarmUp: options.initialWarmUp });
  const limited = withLimits(planned, options.failOn, (threshold) => subjectsOf(found, planned, threshold, options.quorums ?? []));
  const unmeasured = (found.topology?.replicas ?? []).slice(found.replicas.length).map((replica) => ({ ...replica, isOptional: true }));
  // Zones of hidden replicas cannot be checked. The output names what hides them, and has no setting.
  const zones = found.hidesReplicas ? undefined : options.zones;
  const plan = withZones(limited, zones, [{ id: 'n1' }, ...found.replicas, ...unmeasured]);
  // The result of a run begins with the risk.
  const description = [...describeDatabase(isForecast ? found : { ...found, risk: null }, plan, runs), ...afterwards({ out, openReport })];
  const problem = spaceProblem(found, plan);
  for (const warning of requestLimitWarnings(plan)) context.out.warn(warning);
  if (isForecast) {
    const lines = problem === null ? description : [...description, `problem   ${problem}`];
    context.out.result({ table: () => lines.join('\n'), json: { ...found, expected_ms: plan.expectedMs } });
    return EXIT.ok;
  }
  if (problem !== null) throw new KvctlError('not_ready', problem);
  const experiment: ExperimentOptions = {
    plan,
    description,
    out,
    openReport,
    runKind: DATABASE_RUN,
    recordedAs: { '--database': withoutPassword },
    openTestbed: async (repeated) => new DatabaseTestbed({ ...plan, seed: repeated.seed }, await connect()),
  };
  return runs === 1 ? runAndPrint(context, experiment) : runRepeatedly(context, experiment, runs);
}

type DatabaseRow = Parameters<typeof planDatabase>[0]['rows'][number];

/** The databases in which all writes wait for the same number of replicas, which is a setting. */
const SETTABLE = MEASURED_DATABASES.map(traitsOf).flatMap(({ title, ...traits }) => (hasOneSetting(traits) ? title : []));

function hasOneSetting({ onlyQuorum, hasQuorumPerWrite }: Pick<StoreTraits, 'onlyQuorum' | 'hasQuorumPerWrite'>): boolean {
  return onlyQuorum === null && !hasQuorumPerWrite;
}

function rowsOf(found: FoundDatabase, { quorums: wanted, hasSeparateLoads, load }: DatabaseRequest): readonly DatabaseRow[] {
  const { replicas, engine, alwaysWaits = false } = found;
  const traits = traitsOf(engine);
  const { title, onlyQuorum, hasQuorumPerWrite } = traits;
  if (hasSeparateLoads && !hasOneSetting(traits))
    throw usage(`--separate-loads: expected only for ${list(SETTABLE)}, because each write to ${title} waits for its quorum anyway`);
  if (hasSeparateLoads && alwaysWaits)
    throw usage(`--separate-loads: every commit of this ${title} waits for replicas, so no load can have quorum 0: omit the option`);
  if (onlyQuorum !== null) {
    const [refusal] = wanted?.flatMap((quorum) => whyQuorumRefused(engine, replicas.length, quorum) ?? []) ?? [];
    if (refusal !== undefined) throw usage(`--quorums: ${refusal}`);
    return [{ quorum: onlyQuorum(replicas.length), method: 'waited' }];
  }
  const { most, why } = quorumLimit(engine, replicas.length);
  const quorums = wanted ?? Array.from({ length: most + 1 }, (_, quorum) => quorum);
  const highest = Math.max(...quorums);
  const reason = most === replicas.length ? ', the number of connected replicas' : ` ${why}`;
  if (highest > most && found.hidesReplicas)
    throw usage(`--quorums: quorum ${highest} cannot be measured, because kvctl does not see all replicas: ${found.limits.join('; ')}`);
  if (highest > most) throw usage(`--quorums: expected at most ${most}${reason}, got ${highest}`);
  const method = hasQuorumPerWrite ? 'waited' : methodWithoutQuorum(hasSeparateLoads, load);
  // All rows of a table have the same load.
  const first = isOneByOne(load) || method === 'forecast' ? 'single' : method;
  return [{ quorum: 0, method: first }, ...quorums.filter((quorum) => quorum > 0).map((quorum): DatabaseRow => ({ quorum, method }))];
}

/** Returns how the quorums of a server are measured that has one setting for all writes. Throws `usage`. */
function methodWithoutQuorum(hasSeparateLoads: boolean, load: LoadOptions): DatabaseRow['method'] {
  const { rate, readShare } = load;
  if (hasSeparateLoads) return isOneByOne(load) ? 'single' : 'observed';
  if (rate === null && readShare === 0) return 'forecast';
  const name = rate === null ? '--read-share' : '--rate';
  throw usage(`${name} requires --separate-loads, which measures each quorum with a separate load`);
}
