/** Says if the simulated delays of a running cluster make writes time out or cost it its leader, although enough followers are available. */

import { describeLongDelay, MIN_TIMEOUT_SHARE, QUORUM_TIMEOUT_SETTING, quorumTimeoutMs } from '../bench/analysis/quorums/quorum-timeout.ts';
import { cdfKth } from '../bench/stats/order-statistic.ts';
import { conditionsOf } from '../cluster/inspect/advice.ts';
import { type Cluster, recordedLeaderOf, storeOf } from '../cluster/inspect/cluster-ref.ts';
import { readSettings } from '../cluster/inspect/read-settings.ts';
import { clusterStatus } from '../cluster/inspect/status.ts';
import { reachableFollowers } from '../cluster/model/diagnosis.ts';
import { type ElectingCluster, electionWarning } from '../cluster/model/election-warning.ts';
import { delayInForce, type SettingsInForce } from '../cluster/model/settings-in-force.ts';
import { tableOf, withNetworkInForce } from '../cluster/spec/network-table.ts';
import { type Distribution, parseDistribution } from '../lib/distribution.ts';
import { KvctlError } from '../lib/errors.ts';
import type { Ms } from '../lib/units.ts';
import type { StoreName } from '../store/api/store.ts';
import { traitsOf } from '../traits/traits.ts';
import type { Context } from './context.ts';

const NO_DELAY: Distribution = { kind: 'constant', value: 0 };

/** The options of a single write, which replace the cluster's settings. */
interface OwnLimits {
  readonly quorum?: number | undefined;
  readonly timeout?: Ms | undefined;
}

interface LongDelay {
  /** Names the delay, the timeout, and what sets the timeout. */
  readonly cause: string;
  readonly isEveryWrite: boolean;
}

/** Lets the error of a write that has missed its quorum name the delays, if they explain it. Returns any other error as it is. */
export async function withLongDelay(error: KvctlError, cluster: Cluster): Promise<KvctlError> {
  const { code, finding, outline, detail, isDiagnosed } = error;
  if (isDiagnosed || code !== 'quorum_not_met' || outline?.write === undefined) return error;
  const longDelay = await readReachableSettings(cluster)
    .then((settings) => longDelayIn(settings, storeOf(cluster), outline.write))
    .catch(() => null);
  if (longDelay === null) return error;
  const message = `${outline.failure}: ${longDelay.cause}\ngive the next write a longer --timeout\n${outline.afterwards}`;
  return new KvctlError(code, { message, finding, isDiagnosed: true }, detail, error);
}

/** Returns the settings with only the links of the available followers. */
async function readReachableSettings(cluster: Cluster): Promise<SettingsInForce> {
  const status = await clusterStatus(cluster, { isBrief: true });
  const settings = await readSettings(cluster, status);
  const followers = reachableFollowers({ nodes: conditionsOf(cluster, status), leader: status.leader });
  const links = Object.entries(settings.links).filter(([id]) => followers.some((follower) => follower.id === id));
  return { ...settings, links: Object.fromEntries(links) };
}

/** Returns null unless the delays of these links can make a write time out. */
function longDelayIn(settings: SettingsInForce, store: StoreName, own: OwnLimits = {}): LongDelay | null {
  const delays = delaysOf(settings.links);
  const quorum = own.quorum ?? settings.quorum;
  const delay = delayInForce(settings);
  // With too few followers, writes fail whatever the delay is.
  if (quorum === null || delay === null || quorum > delays.length) return null;
  const timeoutMs = own.timeout ?? quorumTimeoutMs(settings.changed);
  const timeoutShare = 1 - cdfKth(delays, quorum, timeoutMs);
  if (timeoutShare < MIN_TIMEOUT_SHARE) return null;
  return { cause: `${describeLongDelay([delay], timeoutMs)} (${sourceOfTimeout(store, own)})`, isEveryWrite: timeoutShare === 1 };
}

function delaysOf(links: SettingsInForce['links']): Distribution[] {
  return Object.values(links).flatMap(({ delay }) => {
    const parsed = parseDistribution(delay);
    return parsed.ok ? [parsed.value] : [];
  });
}

function sourceOfTimeout(store: StoreName, own: OwnLimits): string {
  if (own.timeout !== undefined) return '--timeout';
  // A cluster of a database has no settings.
  return traitsOf(store).hasGateway ? "the default of put's --timeout" : QUORUM_TIMEOUT_SETTING;
}

/** An application's writes to a database do not have kvctl's timeout. */
function longDelayWarning({ cause, isEveryWrite }: LongDelay, store: StoreName): string {
  const writes = traitsOf(store).hasGateway ? "kvctl's own writes" : 'writes';
  return `${writes} ${isEveryWrite ? 'will' : 'may'} fail: ${cause}`;
}

/** A cluster that cannot keep a leader often has none that reports its links, so the state file has priority. */
function electingCluster(cluster: Cluster, { links, changed, down }: SettingsInForce): ElectingCluster {
  const store = storeOf(cluster);
  if (cluster.target === 'remote') {
    const delays = delaysOf(links);
    const followers = cluster.nodes.slice(1).map((_, index) => ({ delay: delays[index] ?? NO_DELAY, isAvailable: index < delays.length }));
    return { store, settings: changed, followers };
  }
  const ofFollowers = [...tableOf(withNetworkInForce(cluster)).links].filter(([id]) => id !== recordedLeaderOf(cluster));
  const followers = ofFollowers.map(([id, { delay }]) => ({ delay, isAvailable: !down.includes(id) }));
  return { store, settings: cluster.spec.settings, followers };
}

/** Returns the warnings of a command that has set the delays. */
export function delayWarnings(cluster: Cluster, settings: SettingsInForce): string[] {
  const longDelay = longDelayIn(settings, storeOf(cluster));
  const ofElections = electionWarning(electingCluster(cluster, settings), '--failover');
  return [ofElections, longDelay && longDelayWarning(longDelay, storeOf(cluster))].filter((warning) => warning !== null);
}

/** Warns after a change of the delays or of the quorum. Never throws, because that change has succeeded. */
export async function warnOfLongDelay({ out }: Context, cluster: Cluster): Promise<void> {
  const settings = await readReachableSettings(cluster).catch(() => null);
  for (const warning of settings === null ? [] : delayWarnings(cluster, settings)) out.warn(warning);
}
