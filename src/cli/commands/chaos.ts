/** `kvctl chaos`: causes faults in a cluster of its own while clients record a history, heals it, and judges the history. */

import { type Command, Option } from 'commander';
import { planChaos } from '../../bench/plan/command-plans.ts';
import type { ClusterExperiment } from '../../bench/plan/plan.ts';
import { temporaryName } from '../../cluster/lifecycle/temporary.ts';
import { FAULT_KINDS, type FaultKind } from '../../cluster/model/action.ts';
import { TARGETS } from '../../cluster/spec/names.ts';
import { DEFAULT_FOLLOWERS } from '../../cluster/spec/spec.ts';
import { EXIT } from '../../lib/errors.ts';
import { fail, type Result } from '../../lib/result.ts';
import { formatMs, parseDuration } from '../../lib/units.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { asNewRun } from '../experiment/new-run.ts';
import { runAndPrint } from '../experiment/run-and-print.ts';
import { engineNamed, PROMOTING_ENGINES, storeOption } from '../options/engine.ts';
import { failoverOption, failoverSetting } from '../options/failover.ts';
import { choice, duration, durationOption, examples, integer, orUsage, parsedBy, path, someOf } from '../options/parsers.ts';

/** The seed chooses the schedule of faults, which stays the same from one release to the next. */
const DEFAULT_CHAOS_SEED = 1;

interface ChaosCommandOptions {
  /** Duration of the faults, in ms. */
  readonly for: number;
  readonly faults?: readonly FaultKind[];
  readonly engine: string;
  readonly followers: number;
  readonly quorum?: number;
  readonly delay: string;
  readonly port?: number;
  readonly target?: string;
  readonly gather?: 'all' | 'none';
  readonly failover?: number;
  readonly seed: number;
  readonly clients: number;
  readonly keys: number;
  readonly rate: number;
  readonly checkTimeout: number;
  readonly waitTimeout?: number;
  readonly out?: string;
  readonly dryRun?: boolean;
}

const DEFAULT_FOR_MS = 60_000;
const FOR_MS = { min: 3_000, max: 600_000 };
const DEFAULT_DELAY = '0-20';
const CHECK_TIMEOUT = durationOption('--check-timeout <duration>', 'timeout of the checker; undecided results are unknown', 60_000);
const EXAMPLES = examples(
  'kvctl chaos --for 60s',
  'kvctl chaos --for 20s --faults kill,partition --seed 7',
  'kvctl chaos --for 60s --failover 1s',
  'kvctl chaos --for 20s --dry-run',
);

export function describe(command: Command): void {
  command
    .addOption(durationOption('--for <duration>', 'duration, 3s to 10m', DEFAULT_FOR_MS).argParser(parsedBy(lasting)))
    .option('--faults <kinds>', `kinds of faults, for example ${FAULT_KINDS.join(', ')} (default: all)`, someOf(FAULT_KINDS))
    .addOption(choice('--engine <name>', 'store of kvctl, or a real database', PROMOTING_ENGINES, engineNamed).default('kvctl'))
    .option('--followers <n>', 'followers of the cluster', integer(2), DEFAULT_FOLLOWERS)
    .option('--quorum <k>', 'write quorum (default: the number of followers that are always up)', integer(0))
    .option('--delay <delays>', 'simulated delay of replication in ms', DEFAULT_DELAY)
    .addOption(
      new Option('--gather <what>', 'data that a node collects before its promotion (default: all, and none with a database)').choices([
        'all',
        'none',
      ]),
    )
    .addOption(failoverOption())
    .option('--clients <n>', 'clients, each with one request at a time', integer(1, 50), 5)
    .option('--keys <n>', 'number of keys; few keys cause more conflicts', integer(1, 100), 5)
    .option('--rate <n>', 'maximum requests per second of all clients', integer(1, 1000), 100)
    .option('--seed <n>', 'seed of schedule, requests and delays', integer(0), DEFAULT_CHAOS_SEED)
    .option('--port <port>', 'port of n1', integer(0))
    .addOption(new Option('--target <kind>', 'where the cluster runs (default: local)').choices(TARGETS))
    .option('--dry-run', 'print the schedule and do nothing')
    .addOption(CHECK_TIMEOUT)
    .option(
      '--wait-timeout <duration>',
      'timeout for the nodes to become ready (default: 30s); above 3s, also for promotions of PostgreSQL, MariaDB and Redis',
      duration,
    )
    .option('--out <dir>', 'directory of the run (default: runs/<time>-chaos)', path)
    .addHelpText(
      'after',
      `${EXAMPLES}

It runs on a temporary cluster and does not touch a running one. A majority of the nodes is always up, and every fault ends by itself. At the \
end kvctl heals all faults, compares the replicas, and checks the responses of the leader like check-history. Reads at followers may be \
stale, but must not return values that were never written or that failed. With --failover, only the nodes themselves choose a new leader.
${exitCodes({ 1: 'a crashed node, or replicas that did not converge', 3: null, 4: 'a node did not restart', 5: 'undecided, or a kind of fault never took effect' })}`,
    );
}

export async function run(context: Context, options: ChaosCommandOptions): Promise<number> {
  const { out } = context;
  const plan = planOf(options);
  for (const warning of plan.warnings ?? []) out.warn(warning);
  const schedule = plan.steps.flatMap((step) => (step.kind === 'chaos' ? step.schedule.episodes : []));
  const rows = schedule.map(({ atMs, forMs, fault }) => ({ at_ms: atMs, for_ms: forMs, fault: fault.text }));
  const table = () => {
    const cells = rows.map(({ at_ms: at, for_ms: lasts, fault }) => [formatMs(at), lasts === 0 ? '-' : formatMs(lasts), fault]);
    return out.table(['>at', '>for', 'fault'], cells);
  };
  if (options.dryRun) {
    out.result({ table, json: { seed: options.seed, for_ms: options.for, schedule: rows }, rows, columns: ['at_ms', 'for_ms', 'fault'] });
    return EXIT.ok;
  }
  const { waitTimeout, out: folder } = options;
  return asNewRun(context, options, () => runAndPrint(context, { plan, description: [table()], waitTimeout, out: folder }));
}

/** Throws `usage`. */
function planOf(options: ChaosCommandOptions): ClusterExperiment {
  const { engine, followers, quorum, delay, port, target, seed, clients, keys, rate } = options;
  const settings = failoverSetting(options.failover);
  const cluster = { name: temporaryName('chaos'), followers, quorum, delay, port, target, seed, settings, ...storeOption({ engine }) };
  // Nothing in a database compares the replicas before one is promoted.
  const promotesAlone = (options.gather ?? (engine === 'kvctl' ? 'all' : 'none')) === 'none';
  const { for: forMs, faults = null, checkTimeout: judgeTimeoutMs } = options;
  return orUsage(planChaos({ cluster, forMs, faults, promotesAlone, clients, keys, rate, judgeTimeoutMs }));
}

function lasting(text: string): Result<number> {
  const parsed = parseDuration(text);
  if (!parsed.ok || (parsed.value >= FOR_MS.min && parsed.value <= FOR_MS.max)) return parsed;
  return fail(`expected a duration from 3s to 10m, got ${JSON.stringify(text)}`);
}
