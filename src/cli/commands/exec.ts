/** `kvctl exec -- COMMAND`: runs a command against a temporary cluster. stdout belongs to the command. */
import { randomBytes } from 'node:crypto';
import type { Command } from 'commander';
import { accessOf, connectionVariables, prepareApplication, replicaConnections } from '../../cluster/admin/application.ts';
import { seldomUsedPort } from '../../cluster/drivers/ports.ts';
import { DEFAULT_WAIT_MS, removeTemporary, up } from '../../cluster/lifecycle/up-down-restart.ts';
import { watchCluster } from '../../cluster/lifecycle/watchdog.ts';
import { type ClusterSpec, followersNamed, parseDelayOption, parseSpec } from '../../cluster/spec/spec.ts';
import { stateHome } from '../../cluster/state/paths.ts';
import type { ClusterState, NodeAddress } from '../../cluster/state/state-file.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Context } from '../context.ts';
import { addClusterOptions, type ClusterOptions, specInputOf } from '../options/cluster.ts';
import { examples, usage } from '../options/parsers.ts';
import { runUserCommand } from '../user-command.ts';

/** As for env(1), timeout(1) and `docker run`. */
const EXIT_OWN_FAILURE = 125;
const DELAY = '200';

export function describe(command: Command): void {
  command.usage('[options] -- <command...>').argument('<command...>', 'the program and its arguments');
  addClusterOptions(command, { followers: '1; etcd: 2', quorum: '0; etcd: a majority', delay: DELAY, port: 'free ones' });
  command.hook('preAction', requirePlainCommand).addHelpText(
    'after',
    `${examples('kvctl exec --engine postgres -- npm test', 'kvctl exec --engine mariadb --delay 50 -- pytest')}

The command gets the variables of \`kvctl env\`, and kvctl returns its exit code. \
Other codes: 125 the cluster did not start, 126 the command cannot be run, 127 it was not found. See docs/applications.md.`,
  );
}

/** Without `--`, kvctl would take options like -q and -n from the command. */
function requirePlainCommand({ parent, args }: Command): void {
  const words: readonly string[] = (parent as (Command & { readonly rawArgs: string[] }) | null)?.rawArgs ?? [];
  const afterDashes = words.includes('--') ? words.length - words.indexOf('--') - 1 : 0;
  if (afterDashes !== args.length) throw usage(`expected -- before the command, as in ${suggest('exec -- npm test')}`);
  if (parent?.getOptionValueSource('name') === 'cli') throw usage('--name: expected none, because the cluster is temporary');
}

export async function run(context: Context, options: ClusterOptions, command: readonly string[]): Promise<number> {
  const spec = specFor(options);
  const { out } = context;
  if (spec.quorum > 0 && spec.store !== 'etcd')
    out.warn(`with quorum ${spec.quorum}, commits wait for followers, which hides most stale reads`);
  if (spec.followers === 0) out.warn('without followers, REPLICA_DATABASE_URL leads to the leader');
  context.setCleanUpMessage('removing the cluster');
  const dismissWatchdog = watchCluster(spec.name);
  try {
    const state = await start(context, spec, options.waitTimeout ?? DEFAULT_WAIT_MS);
    const removed = Object.fromEntries((accessOf(spec.store)?.overriding ?? []).map((name) => [name, undefined]));
    const variables = { ...removed, ...connectionVariables(state, leaderOf(state)), KVCTL_HOME: stateHome() };
    const exitCode = await runUserCommand(context, command, variables);
    if (exitCode === 0 && (await replicaConnections(state)) === 0)
      out.warn('nothing connected to REPLICA_DATABASE_URL, so no read from a replica was tested');
    return exitCode;
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    out.failure(error);
    return EXIT_OWN_FAILURE;
  } finally {
    for (const failure of await removeTemporary(spec.name)) out.warn(failure);
    await dismissWatchdog();
  }
}

/** Throws `usage`. */
function specFor(options: ClusterOptions): ClusterSpec {
  const input = specInputOf(options);
  const isEtcd = input.store === 'etcd';
  const followers = followersNamed(parseDelayOption(input.delay)) ?? (isEtcd ? 2 : 1);
  const name = `exec-${process.pid}-${randomBytes(2).toString('hex')}`;
  return parseSpec({ followers, delay: DELAY, ...(isEtcd ? {} : { quorum: 0 }), ...input, name });
}

function start({ out, signal }: Context, spec: ClusterSpec, waitTimeoutMs: number): Promise<ClusterState> {
  return out.step('starting a temporary cluster', async ({ detail }) => {
    const { state } = await up(spec, { isTemporary: true, firstPort: seldomUsedPort(), waitTimeoutMs, signal, onStep: detail });
    await prepareApplication(state, leaderOf(state), waitTimeoutMs, signal);
    signal.throwIfAborted();
    return state;
  });
}

function leaderOf({ nodes }: ClusterState): NodeAddress {
  return (nodes.find(({ role }) => role === 'leader') ?? nodes[0]) as NodeAddress;
}
