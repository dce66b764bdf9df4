/** Turns the options of `kvctl bench` into those of a cluster, for the modes that measure a cluster of kvctl. */
import { parseDelayOption } from '../../cluster/spec/spec.ts';
import { hostsIn } from '../../lib/ping.ts';
import { count } from '../../lib/text.ts';
import type { Context } from '../context.ts';
import { storeOption } from '../options/engine.ts';
import { usage } from '../options/parsers.ts';
import { delaysFromPing } from '../options/ping.ts';
import type { ClusterChoiceOptions } from './choose-cluster.ts';
import type { BenchOptions } from './options.ts';

/** Returns the options with the delays of `--ping`, and with the number of followers that the delays imply. Throws `usage`. */
export async function withImpliedOptions(context: Context, options: BenchOptions): Promise<BenchOptions> {
  if (options.ping === undefined) return namesOnlyFollower(options) ? { ...options, followers: [1] } : options;
  if (options.delay !== undefined) throw usage('--delay cannot be used with --ping');
  const delay = await delaysFromPing(context, options.ping);
  const hosts = hostsIn(delay);
  const { followers = [hosts] } = options;
  if (`${followers}` !== `${hosts}`) {
    throw usage(`--ping: the output has ${count(hosts, 'host')}, but --followers is ${followers}: each host is a follower`);
  }
  return { ...options, delay, followers };
}

/** `--delay n2=5` names all followers, as `n2=5,n3=9` does. */
function namesOnlyFollower({ delay, followers }: BenchOptions): boolean {
  const { all, perNode } = parseDelayOption(delay);
  return followers === undefined && all === null && perNode.size === 1 && perNode.has('n2');
}

/** Returns the options of the first cluster of a run. Throws `usage`. */
export function firstCluster(options: BenchOptions): ClusterChoiceOptions {
  const { followers, engine, store, delay, port, seed, target } = options;
  return { followers: followers?.[0], delay, port, seed, target, ...storeOption({ engine: engine?.[0], store }) };
}
