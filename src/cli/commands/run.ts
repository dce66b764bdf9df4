/** `kvctl run SCENARIO`: runs a scenario file and judges its expectations. */

import { type Command, Option } from 'commander';
import { connectionLimitWarnings } from '../../bench/plan/connection-limit.ts';
import type { ClusterExperiment } from '../../bench/plan/plan.ts';
import { requestLimitWarnings } from '../../bench/plan/request-limit.ts';
import { inFile, readScenario, type ScenarioFile } from '../../bench/scenario/files.ts';
import { planScenario } from '../../bench/scenario/plan-scenario.ts';
import { temporaryName } from '../../cluster/lifecycle/temporary.ts';
import { parseSpec } from '../../cluster/spec/spec.ts';
import { EXIT, KvctlError } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { asNewRun } from '../experiment/new-run.ts';
import { runRepeatedly } from '../experiment/repeat-runs.ts';
import { runAndPrint } from '../experiment/run-and-print.ts';
import { duration, examples, integer, path, repeatable } from '../options/parsers.ts';
import { runsOption } from '../options/runs.ts';
import { initialWarmUpOption, withInitialWarmUp } from '../options/warm-up.ts';
import { afterwards, announceScenario, describeScenario, planDocument } from '../views/plan.ts';

interface RunOptions {
  readonly set: readonly string[];
  readonly target?: 'local' | 'compose';
  readonly port?: number;
  readonly seed?: number;
  readonly runs?: number;
  readonly initialWarmup?: number;
  readonly dryRun?: boolean;
  readonly out?: string;
  readonly open?: boolean;
  /** False if --no-report is given. */
  readonly report?: boolean;
  readonly waitTimeout?: number;
}

export function describe(command: Command): void {
  command
    .argument('<scenario>', 'a name of `kvctl scenarios`, or the path of a file')
    .addOption(
      repeatable(
        '--set <path=value>',
        'put a value in place of the file’s: cluster.followers=3, steps.0.load.writes=20 (repeatable)',
        String,
      ),
    )
    .addOption(new Option('--target <target>', 'where the cluster runs, instead of the file’s').choices(['local', 'compose']))
    .option('--port <port>', 'port of n1; the others follow (default: the next free ones)', integer(0))
    .option('--seed <n>', 'seed of keys and delays, instead of the file’s', integer(0))
    .addOption(runsOption('scenario'))
    .addOption(initialWarmUpOption())
    .option('--dry-run', 'print the plan and do nothing')
    .option(
      '--wait-timeout <duration>',
      'timeout for the nodes to become ready (default: 30s); above 3s, also for promotions of PostgreSQL, MariaDB and Redis',
      duration,
    )
    .option('--out <dir>', 'directory of the run (default: runs/<time>-<scenario>)', path)
    .option('--no-report', 'save the data only; `kvctl report` creates charts and report later')
    .option('--open', 'open the report in the browser')
    .addHelpText(
      'after',
      `${examples('kvctl run lab-2', 'kvctl run lab-2 --dry-run', 'kvctl run my.yaml --set steps.0.load.writes=20')}

A minimal scenario, my.yaml:
  name: my
  steps:
    - sweep: { quorum: 1-3 }
      load: { writes: 50 }
  expect: { all: ["p(95)<1000", failed==0] }

\`kvctl scenarios\` lists files to copy. It runs on a temporary cluster.
${exitCodes({ 3: 'data are wrong or lost', 4: null, 5: 'unexpected failures, or a threshold on an unreliable latency', 99: null, 104: null })}`,
    );
}

export function run(context: Context, options: RunOptions, nameOrPath: string): Promise<number> {
  return asNewRun(context, options, () => runScenario(context, options, nameOrPath));
}

async function runScenario(context: Context, options: RunOptions, nameOrPath: string): Promise<number> {
  const { out } = context;
  const file = await readScenario(nameOrPath, options.set, context.signal);
  const plan = withInitialWarmUp(markChanged(planOf(file, options), options.set), options.initialWarmup);
  for (const warning of [...file.warnings, ...(plan.warnings ?? [])]) out.warn(inFile(file.file, warning));
  for (const warning of [...requestLimitWarnings(plan), ...connectionLimitWarnings(plan)]) out.warn(warning);
  const { waitTimeout, out: folder, report, open, runs = 1 } = options;
  if (open && report === false) out.warn('--open is ignored, because --no-report makes no report');
  const openReport = open && report !== false;
  const how = { waitTimeout, out: folder, report, openReport };
  if (options.dryRun) {
    const lines = [...describeScenario(plan, file.scenario, runs), ...afterwards(how)];
    out.result({ table: () => lines.join('\n'), json: planDocument(plan, runs), rows: planDocument(plan).steps });
    return EXIT.ok;
  }
  const experiment = { plan, description: announceScenario(plan, runs), ...how };
  return runs === 1 ? runAndPrint(context, experiment) : runRepeatedly(context, experiment, runs);
}

/** Throws `invalid_scenario`. */
function planOf(file: ScenarioFile, { target, port, seed }: RunOptions): ClusterExperiment {
  const plan = planScenario(file, { clusterName: temporaryName('run'), target: target ?? null, seed: seed ?? null });
  if (plan.ok) return port === undefined ? plan.value : atPort(plan.value, port);
  throw new KvctlError('invalid_scenario', inFile(file.file, plan.message), { file: file.file });
}

/** The `shows` of a file does not describe an experiment that `--set` has changed, unless it is set, too. */
function markChanged(plan: ClusterExperiment, overrides: readonly string[]): ClusterExperiment {
  const fields = overrides.map((override) => /\w+/.exec(override)?.[0] ?? '');
  const isChanged = fields.some((field) => !['name', 'description', 'why', 'metrics', 'seed', 'target'].includes(field));
  return plan.shows !== undefined && isChanged && !fields.includes('shows') ? { ...plan, isChanged } : plan;
}

/** Which ports are free is a matter of the machine and not of the scenario, so no file names them. Throws `usage`. */
function atPort(plan: ClusterExperiment, port: number): ClusterExperiment {
  return plan.testbed.kind === 'temporary'
    ? { ...plan, testbed: { ...plan.testbed, spec: { ...plan.testbed.spec, ...parseSpec({ ...plan.testbed.spec, port }) } } }
    : plan;
}
