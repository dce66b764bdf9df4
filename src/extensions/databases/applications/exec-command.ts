import { delimiter } from 'node:path';
import type { Command } from 'commander';
import type { Context } from '../../../cli/context.ts';
import { addClusterOptions, type ClusterOptions, overriddenSettingWarnings, specInputOf } from '../../../cli/options/cluster.ts';
import { examples, usage } from '../../../cli/options/parsers.ts';
import { seldomUsedPort } from '../../../cluster/drivers/ports.ts';
import { DEFAULT_WAIT_MS } from '../../../cluster/lifecycle/options.ts';
import { startTemporary, type TemporaryCluster, temporaryName } from '../../../cluster/lifecycle/temporary.ts';
import { type ClusterSpec, followersNamed, parseDelayOption, parseSpec } from '../../../cluster/spec/spec.ts';
import type { ClusterState, NodeAddress } from '../../../cluster/state/cluster-state.ts';
import { clusterPaths, stateHome } from '../../../cluster/state/paths.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import { ENGINES } from '../../../store/api/store.ts';
import { accessOf } from '../engines/access.ts';
import { tablespaceWarnings } from '../engines/tablespaces.ts';
import { countConnections, haveCatchUpsOverlapped, unusedAddress } from './application-usage.ts';
import { connectionVariables, guardClients, holdFollowers, prepareApplication } from './connection-variables.ts';
import { connectionWarnings } from './connection-warnings.ts';
import { type KeepOptions, keepVariableOption, requireKeepable } from './keep-variable.ts';
import { keepInMake } from './make-variables.ts';
import { surveyAddresses } from './other-addresses.ts';
import { execRefusal, PRIMARY_UNUSED, unusedAddressError } from './other-server-errors.ts';
import { runUserCommand } from './user-command.ts';

/** As for env(1), timeout(1) and `docker run`. */
const EXIT_OWN_FAILURE = 125;
const DELAY = '200';

interface ExecOptions extends ClusterOptions, KeepOptions {
  readonly admin?: boolean;
  readonly hold?: boolean;
}

export function describe(command: Command): void {
  command.usage('[options] -- <command...>').argument('<command...>', 'the program and its arguments');
  command
    .option('--hold', 'let the replicas apply nothing until POST /catch-up')
    .option('--admin', "connect as the database's administrator")
    .addOption(keepVariableOption());
  addClusterOptions(command, { followers: '1; etcd: 2', quorum: '0; etcd: a majority', delay: DELAY, port: 'free ones' });
  command.hook('preAction', requirePlainCommand).addHelpText(
    'after',
    `${examples('kvctl exec --engine postgres --hold -- npm test', 'kvctl exec --engine mariadb --delay 50 -- pytest')}

The command gets the variables of \`kvctl env\`, and kvctl returns its exit code. \
Other codes: 125 the cluster did not start or the command may use another server, 126 the command cannot be run, 127 it was not found. See docs/applications.md.`,
  );
}

/** Without `--`, kvctl would take options like -q and -n from the command. */
function requirePlainCommand({ parent, args }: Command): void {
  const words: readonly string[] = (parent as (Command & { readonly rawArgs: string[] }) | null)?.rawArgs ?? [];
  const afterDashes = words.includes('--') ? words.length - words.indexOf('--') - 1 : 0;
  if (afterDashes !== args.length) throw usage(`expected -- before the command, as in ${suggest('exec -- npm test')}`);
  if (parent?.getOptionValueSource('name') === 'cli') throw usage('--name: expected none, because the cluster is temporary');
}

export async function run(context: Context, options: ExecOptions, command: readonly string[]): Promise<number> {
  const spec = specFor(options);
  const { out } = context;
  for (const warning of [...overriddenSettingWarnings(options), ...quorumWarnings(spec)]) out.warn(warning);
  context.setCleanUpMessage('removing the cluster');
  let cluster: TemporaryCluster | undefined;
  try {
    cluster = await start(context, spec, options);
    return await runApplication(context, cluster.state, options, command);
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    out.failure(error);
    return EXIT_OWN_FAILURE;
  } finally {
    for (const failure of (await cluster?.remove()) ?? []) out.warn(failure);
  }
}

/** Runs the command on the started cluster, with the checks before and after it. Returns its exit code. Throws `other_server`. */
async function runApplication(context: Context, state: ClusterState, options: ExecOptions, command: readonly string[]): Promise<number> {
  const { out } = context;
  const isAdmin = options.admin ?? false;
  const isStoreChosen = options.engine !== undefined || options.store !== undefined;
  const guards = await guardClients(state.spec.store);
  const variables = { ...connectionVariables(state, leaderOf(state), { isAdmin }), ...guards.variables, KVCTL_HOME: stateHome() };
  const kept = options.keepVariable;
  requireKeepable(kept, variables);
  const survey = surveyAddresses(state, { stores: isStoreChosen ? [state.spec.store] : ENGINES, variables, command, kept });
  if (survey.otherArguments.length > 0 || survey.otherVariables.length > 0)
    throw execRefusal(survey, isStoreChosen ? state.spec.store : null, isAdmin);
  for (const warning of await connectionWarnings(state, { command, isAdmin, isStoreChosen })) out.warn(warning);

  const environment = {
    ...Object.fromEntries(guards.removed.map((name) => [name, undefined])),
    ...(guards.wrappers && { PATH: [guards.wrappers.directory, process.env['PATH'] ?? '/usr/bin:/bin'].join(delimiter) }),
    ...variables,
    ...keepInMake([...Object.keys(variables), ...survey.overriddenByUser], clusterPaths(state.name).directory, process.env),
  };
  const connectionsBefore = await countConnections(state);
  context.signal.throwIfAborted();
  const { exitCode, hasStarted } = await runUserCommand(context, command, environment);
  if (!hasStarted) return exitCode;

  const unused = await unusedAddress(state, connectionsBefore);
  // Without a hold, a command that only writes, such as a migration, is an ordinary use.
  const wasNeeded = unused === 'DATABASE_URL' || (unused !== null && options.hold);
  if (wasNeeded && exitCode === 0 && survey.substitutes[unused].length > 0) throw unusedAddressError(unused, survey.substitutes[unused]);
  if (unused === 'DATABASE_URL') out.warn(PRIMARY_UNUSED);
  // Tests that fail may end before their first read.
  else if (unused !== null && exitCode === 0) out.warn(`nothing connected to ${unused}`);
  if (await haveCatchUpsOverlapped(state, leaderOf(state))) out.warn(overlapWarning(options));
  for (const warning of tablespaceWarnings(state)) out.warn(warning);
  return exitCode;
}

/** Throws `usage`. */
function specFor(options: ExecOptions): ClusterSpec {
  const input = specInputOf(options);
  const isEtcd = input.store === 'etcd';
  const followers = followersNamed(parseDelayOption(input.delay)) ?? (isEtcd ? 2 : 1);
  const name = temporaryName('exec');
  const spec = parseSpec({ followers, delay: options.hold ? '0' : DELAY, ...(isEtcd ? {} : { quorum: 0 }), ...input, name });
  if (options.admin && accessOf(spec.store) === null) throw usage('--admin needs --engine postgres, mariadb or redis');
  if (options.hold) requireHoldable(spec, options);
  return spec;
}

/** Throws `usage`. */
function requireHoldable({ store, quorum, followers }: ClusterSpec, { delay }: ExecOptions): void {
  if (accessOf(store) === null) throw usage('--hold needs --engine postgres, mariadb or redis');
  if (quorum > 0)
    throw usage(`--hold cannot be used with --quorum ${quorum}, because writes would wait for a replica that is held: omit --quorum`);
  if (followers === 0) throw usage('--hold cannot be used with --followers 0, because there is no replica to hold');
  if (delay !== undefined)
    throw usage('--hold cannot be used with --delay, because a held replica lags until POST /catch-up: omit one of them');
}

function quorumWarnings({ store, quorum }: ClusterSpec): string[] {
  if (quorum === 0 || store === 'etcd') return [];
  if (store === 'redis') return [`on Redis, a write of your application waits for quorum ${quorum} only if it sends WAIT`];
  return [`with quorum ${quorum}, commits wait for followers, which hides most stale reads`];
}

function overlapWarning({ hold }: ExecOptions): string {
  const advice = `call /catch-up?skip_delay=0${hold ? `, and use --delay ${DELAY} instead of --hold` : ''}`;
  return `calls of /catch-up overlapped, so one test may have hidden the stale reads of another. If tests run in parallel, ${advice}`;
}

function start({ out, engines, signal }: Context, spec: ClusterSpec, options: ExecOptions): Promise<TemporaryCluster> {
  const waitTimeoutMs = options.waitTimeout ?? DEFAULT_WAIT_MS;
  return out.step('starting a temporary cluster', async ({ detail }) => {
    const cluster = await startTemporary(spec, {
      engines,
      firstPort: seldomUsedPort(),
      discardsLogs: true,
      waitTimeoutMs,
      signal,
      onStep: detail,
    });
    const { state } = cluster;
    try {
      await prepareApplication(state, leaderOf(state), waitTimeoutMs, signal);
      if (options.hold) await holdFollowers(state, leaderOf(state), waitTimeoutMs, signal);
      signal.throwIfAborted();
      return cluster;
    } catch (error) {
      for (const failure of await cluster.remove()) out.warn(failure);
      throw error;
    }
  });
}

function leaderOf({ nodes }: ClusterState): NodeAddress {
  return (nodes.find(({ role }) => role === 'leader') ?? nodes[0]) as NodeAddress;
}
