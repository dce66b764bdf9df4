/** The options that describe a cluster, for `up` and `exec`. */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { DEFAULT_WAIT_MS } from '../../cluster/lifecycle/options.ts';
import { TARGETS } from '../../cluster/spec/names.ts';
import { type ClusterSpecInput, DEFAULT_SEED } from '../../cluster/spec/spec.ts';
import { BUILTIN_STORES } from '../../store/api/store.ts';
import { ENGINE_CHOICES, engineNamed, storeOption } from './engine.ts';
import { failoverOption, failoverSetting } from './failover.ts';
import { choice, duration, integer } from './parsers.ts';

export interface ClusterOptions {
  readonly followers?: number;
  readonly quorum?: number;
  readonly delay?: string;
  readonly store?: string;
  readonly engine?: string;
  readonly seed?: number;
  readonly set?: Readonly<Record<string, string>>;
  readonly failover?: number;
  readonly port?: number;
  readonly target?: string;
  readonly waitTimeout?: number;
}

/** @param defaults as the help shows them */
export function addClusterOptions(command: Command, defaults: Readonly<Record<'followers' | 'quorum' | 'delay' | 'port', string>>): void {
  command
    .option('--followers <n>', `number of followers, not counting the leader (default: ${defaults.followers})`, integer(0))
    .option(
      '--quorum <k>',
      `number of followers, not counting the leader, that must store a write (default: ${defaults.quorum})`,
      integer(0),
    )
    .option(
      '--delay <delays>',
      `simulated round-trip time to each follower in ms, for example 50 or 0-1000; with single followers: 0-1000,n2=5,n3=lognormal:20,0.5 (default: ${defaults.delay})`,
    )
    .addOption(
      new Option('--store <kind>', 'sqlite keeps data on disk, memory only while a node runs (default: sqlite)').choices(BUILTIN_STORES),
    )
    .addOption(choice('--engine <name>', 'store of kvctl, or a real database (default: kvctl)', ENGINE_CHOICES, engineNamed))
    .option('--seed <n>', `seed of the simulated network (default: ${DEFAULT_SEED})`, integer(0))
    .addOption(failoverOption({ acceptsEtcd: true }))
    .option(
      '--set <variable=value>',
      'a setting of the nodes, e.g. BATCH_MAX=1 or synchronous_commit=remote_apply; may be repeated',
      collect,
    )
    .option('--port <port>', `port of n1; the others follow (default: ${defaults.port})`, integer(0))
    .addOption(new Option('--target <kind>', 'where the nodes run: processes, or containers (default: local)').choices(TARGETS))
    .option(
      '--wait-timeout <duration>',
      `timeout for the nodes to become ready (default: ${DEFAULT_WAIT_MS / 1000}s without progress)`,
      duration,
    );
}

/** Adds `A=1` to the values of earlier occurrences of the option. */
function collect(text: string, before: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  const equals = text.indexOf('=');
  if (equals < 1) throw new InvalidArgumentError(`expected VARIABLE=value, got ${JSON.stringify(text)}`);
  return { ...before, [text.slice(0, equals)]: text.slice(equals + 1) };
}

/** Throws `usage`. */
export function specInputOf(options: ClusterOptions): ClusterSpecInput {
  return { ...options, ...storeOption(options), settings: { ...options.set, ...failoverSetting(options.failover) } };
}

export function overriddenSettingWarnings({ set, failover }: ClusterOptions): string[] {
  const setting = set?.['FAILOVER_MS'];
  if (setting === undefined || failover === undefined || Number(setting) === failover) return [];
  return [`--set FAILOVER_MS=${setting} is ignored, because --failover sets the same variable`];
}
