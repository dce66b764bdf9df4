/** `kvctl up`: starts a cluster and returns when it is ready. */

import { existsSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { driverOf, requireDriver } from '../../cluster/drivers/select-driver.ts';
import { isRunning } from '../../cluster/inspect/liveness.ts';
import { otherProtocolWarning } from '../../cluster/inspect/other-protocol.ts';
import { remarksOn } from '../../cluster/inspect/remarks.ts';
import { rollbackWarnings } from '../../cluster/inspect/rollbacks.ts';
import { adopt } from '../../cluster/lifecycle/adopt.ts';
import { makeWritable, type WritableOutcome } from '../../cluster/lifecycle/make-writable.ts';
import { planUp, resolveSpec } from '../../cluster/lifecycle/prepare.ts';
import { type UpOutcome, up } from '../../cluster/lifecycle/up.ts';
import { bringBack } from '../../cluster/model/diagnosis.ts';
import { failoverWarning } from '../../cluster/model/failover-warning.ts';
import { canRestoreQuorum } from '../../cluster/model/quorum-limit.ts';
import { delayInForce, describeDeviations, type SettingsInForce } from '../../cluster/model/settings-in-force.ts';
import { nameOption } from '../../cluster/spec/names.ts';
import { maskToken, renderPlan } from '../../cluster/spec/node-plan.ts';
import {
  type ClusterSpec,
  DEFAULT_BASE_PORT,
  DEFAULT_DELAY,
  DEFAULT_FOLLOWERS,
  parseSpec,
  specFailoverMs,
} from '../../cluster/spec/spec.ts';
import { clusterPaths } from '../../cluster/state/paths.ts';
import { hasState, isStateLost, readState } from '../../cluster/state/state-file.ts';
import type { ProgressText } from '../../io/progress.ts';
import { encodePlans } from '../../lib/next-step.ts';
import { commandsOf } from '../../lib/next-step-text.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import { quorumCaveat, quorumLimit, traitsOf } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { delayWarnings } from '../long-delays.ts';
import { addClusterOptions, type ClusterOptions, overriddenSettingWarnings, specInputOf } from '../options/cluster.ts';
import { noteUnusedVariables, specWithVariables } from '../options/lab-variables.ts';
import { examples } from '../options/parsers.ts';
import { noteContainersBesideDefault } from '../other-clusters.ts';
import { describeTemporary } from '../views/temporary.ts';

interface UpOptions extends ClusterOptions {
  readonly adopt?: boolean;
  readonly dryRun?: boolean;
}

export function describe(command: Command): void {
  const port = `${DEFAULT_BASE_PORT}, or the next free ones`;
  addClusterOptions(command, { followers: `${DEFAULT_FOLLOWERS}`, quorum: '3, or all if there are fewer', delay: DEFAULT_DELAY, port });
  command
    .addOption(new Option('--adopt', 'start a copied cluster as a separate one').conflicts('dryRun'))
    .option('--dry-run', 'print nodes, ports and environment, and start nothing')
    .addHelpText(
      'after',
      `${examples(
        'kvctl up',
        'kvctl up --delay 0-200',
        'kvctl up -n two --followers 3 --quorum 1 --port 9000',
        'kvctl up --failover 1s',
        'kvctl up --target compose',
        'kvctl up --dry-run',
      )}\n\nA stopped cluster restarts with its data and its previous options. New options override them.\nFor a new cluster, WRITE_QUORUM is the default of --quorum, and MIN_DELAY and MAX_DELAY, or MIN_DELAY_MS and MAX_DELAY_MS, are that of --delay.`,
    );
}

export async function run(context: Context, options: UpOptions): Promise<void> {
  if (options.adopt) await adopt(context.clusterName, { port: options.port, signal: context.signal, engines: context.engines });
  else if (!options.dryRun) await restore(context);
  const spec = specOf(context, options);
  for (const warning of overriddenSettingWarnings(options)) context.out.warn(warning);
  const failoverProblem = specFailoverMs(spec) === 0 ? null : failoverWarning(spec.quorum, spec.followers);
  if (failoverProblem !== null) context.out.warn(failoverProblem);
  if (options.dryRun) {
    const plan = await planUp(spec, context);
    return context.out.result({ table: () => renderPlan(plan), json: maskToken(plan), rows: maskToken(plan).nodes });
  }
  requireDriver(spec);
  await prepare(context, spec);
  const startMs = performance.now();
  const start = async (progress: ProgressText): Promise<WritableOutcome> => {
    const onLoss = (warning: string): void => context.out.warn(warning);
    const launch = {
      engines: context.engines,
      onLoss,
      waitTimeoutMs: options.waitTimeout,
      signal: context.signal,
      onStep: progress.detail,
    };
    const started = await up(spec, { ...launch, isQuorumExplicit: options.quorum !== undefined }).finally(() => {
      // After a first start that has failed, no cluster is left.
      context.usedCluster = readState(clusterPaths(spec.name));
    });
    const otherProtocol = otherProtocolWarning(started.state);
    if (otherProtocol !== null) context.out.warn(otherProtocol);
    return makeWritable(started, launch);
  };
  const hasStartedAny = ({ isAlreadyRunning, restarted }: WritableOutcome): boolean => !isAlreadyRunning || restarted.length > 0;
  const outcome = await context.out.change(`starting cluster "${spec.name}"`, start, hasStartedAny);
  const tookMs = performance.now() - startMs;
  const { state, restarted, trouble, settings } = outcome;
  const nodes = state.nodes.map(({ id, role, url, pid, data_dir, log }) => ({ node: id, role, url, pid, data_dir, log }));
  const json = {
    name: state.name,
    target: state.target,
    is_already_running: outcome.isAlreadyRunning,
    stopped: outcome.stopped,
    paused: outcome.paused,
    restarted,
    trouble: trouble && { finding: trouble.finding, next: encodePlans(trouble.next), advice: trouble.advice },
    settings,
    data_root: state.data_root,
    nodes,
  };
  const { lines: moreCommands } = await remarksOn(state, { at: 'up' }, context.engines);
  context.out.result({ table: () => describeOutcome(context, spec, outcome, { tookMs, moreCommands }), json, rows: nodes });
  for (const warning of delayWarnings(state, settings)) context.out.warn(warning);
  const temporary = describeTemporary(state, 'running');
  if (temporary !== null) context.out.warn(temporary);
  await noteContainersBesideDefault(context, `commands now use cluster "${state.name}", and not`);
  for (const warning of await rollbackWarnings(state, context)) context.out.warn(warning);
}

function specOf({ clusterName: name, out }: Context, options: UpOptions): ClusterSpec {
  const typed = { ...specInputOf(options), name };
  if (readState(clusterPaths(name)) === null) return specWithVariables(out, typed, ['quorum', 'delay'], parseSpec);
  noteUnusedVariables(out, typed, name);
  return resolveSpec(typed);
}

/** Writes a damaged state file again. */
async function restore({ clusterName, out, signal }: Context): Promise<void> {
  const paths = clusterPaths(clusterName);
  const hasOnlyCopy = !existsSync(paths.stateFile) && hasState(paths);
  if (!isStateLost(paths) && !hasOnlyCopy) return;
  const { restoreState } = await import('../../cluster/lifecycle/rebuild-state-file.ts');
  if (!(await restoreState(clusterName, { signal }))) return;
  out.warn(
    'the state file was damaged or missing, and was written again from the data of the nodes. ' +
      'Delays and settings are the defaults, and automatic failover is off',
  );
}

/**
 * Builds or downloads the image of a node if it is missing. This is a separate step, because it may take minutes, which do not
 * count for the timeout of the nodes.
 */
async function prepare({ out, signal, engines }: Context, spec: ClusterSpec): Promise<void> {
  if (spec.target === 'local') return;
  const existing = readState(clusterPaths(spec.name));
  if (existing !== null && (await isRunning(existing))) return;
  await out.step('getting the image of a node, if it is not there', async ({ detail }) =>
    (await driverOf(spec, engines)).prepare(spec, { signal, onStep: detail }),
  );
}

function describeOutcome(
  context: Context,
  spec: ClusterSpec,
  { state, isAlreadyRunning, stopped, paused, restarted, trouble, unavailable, settings }: WritableOutcome,
  { tookMs, moreCommands }: { readonly tookMs: number; readonly moreCommands: readonly string[] },
): string {
  const { paint } = context.out;
  const name = nameOption(state.name);
  const head = `${isAlreadyRunning ? 'is already running' : `is ready after ${formatMs(tookMs)}`}: ${describeCluster(state.spec, settings)}`;
  const caveat = isAlreadyRunning ? null : quorumCaveat(spec.store, state.spec.quorum, state.spec.settings);
  const faults = [
    ...(stopped.length === 0
      ? []
      : [
          `but ${stopped.join(', ')} ${stopped.length === 1 ? 'is' : 'are'} down: start with ${suggest(`restart ${stopped.join(',')}`, name)}`,
        ]),
    ...(paused.length === 0
      ? []
      : [
          `but ${paused.join(', ')} ${paused.length === 1 ? 'is' : 'are'} paused: resume with ${suggest(`resume ${paused.join(',')}`, name)}`,
        ]),
  ];
  const basics = ['put greeting hello', 'status'];
  const commands = canRestoreQuorum(state.spec.store, state.nodes.length, unavailable.length)
    ? [...basics, `bench --quorums ${suggestedQuorums(spec)}`]
    : [...bringBack(unavailable).flatMap(commandsOf), ...basics];
  const firstSteps = ['next:', ...commands.map((words) => `  ${commandLine(words, name)}`), ...moreCommands.map((line) => `  ${line}`)];
  return [
    paint('bold', `cluster "${state.name}" ${head}`),
    ...(caveat === null ? [] : [caveat]),
    ...(restarted.length === 0 ? [] : [`started ${restarted.join(', ')} again, so that writes can succeed`]),
    ...(trouble === null ? faults : [`but ${trouble.finding}`]).map((line) => paint('yellow', line)),
    '',
    ...state.nodes.map(({ id, role, url }) => `  ${id.padEnd(4)} ${role.padEnd(9)} ${url}`),
    `  data ${describeData(spec, state)}`,
    '',
    ...(trouble === null ? firstSteps : [`next: ${trouble.advice}`]),
    `stop: ${commandLine('down', name)}${spec.store === 'memory' || state.owner !== undefined ? '' : '   (its data stays; --purge removes it)'}`,
  ].join('\n');
}

function suggestedQuorums({ store, followers }: ClusterSpec): string {
  const { onlyQuorum } = traitsOf(store);
  if (onlyQuorum !== null) return `${onlyQuorum(followers)}`;
  const { most } = quorumLimit(store, followers);
  if (most < followers) return `0-${most}`;
  return followers > 1 ? `1-${followers}` : `${followers}`;
}

function describeCluster({ followers, store }: ClusterSpec, settings: SettingsInForce): string {
  const delay = delayInForce(settings);
  return [
    '1 leader',
    count(followers, 'follower'),
    ...(settings.quorum === null ? [] : [`write quorum ${settings.quorum}`]),
    ...(delay === null ? [] : [`delay ${delay} ms`]),
    `${store} store`,
    ...describeDeviations(settings),
  ].join(', ');
}

function describeData({ store, target }: ClusterSpec, { data_root, nodes }: UpOutcome['state']): string {
  if (store === 'memory') return 'in memory: gone when a node stops';
  return target === 'local' ? data_root : `in the volumes ${nodes[0]?.data_dir} to ${nodes.at(-1)?.data_dir}`;
}
