/**
 * Parses a node's environment variables (see docs/http.md), and reports all errors before the node opens a port.
 *
 * This file and api/settings.ts define the unit, range and default of each variable. The variables of a lab assignment are translated first
 * (api/labs/environment.ts).
 */
import { join } from 'node:path';
import { checkDelays, type DelayPlan, parseDelays, withLeaderDelay } from '../../lib/delay-plan.ts';
import type { Distribution } from '../../lib/distribution.ts';
import { cutBetween, NO_LOSS_AND_CUTS, parseNetworkVariables } from '../../lib/network-variables.ts';
import { parseOrigin } from '../../lib/origin.ts';
import { type Ms, SECOND_MS, toMs } from '../../lib/units.ts';
import { NODE_NAME } from '../api/internal.ts';
import { DIALECTS } from '../api/labs/all.ts';
import type { Dialect } from '../api/labs/dialect.ts';
import { translateEnvironment } from '../api/labs/environment.ts';
import type { Environment } from '../api/labs/recognise.ts';
import {
  changedSettings,
  DELAY_BOUND,
  defaultMaxDelayMs,
  describeNumberSetting,
  expectedOfSetting,
  NUMBER_SETTINGS,
  type NumberSetting,
  parseNumberSetting,
} from '../api/settings.ts';
import type { LeaderLimits } from '../core/leader.ts';
import type { LinkSetting } from '../core/network.ts';
import { DEFAULT_WRITE_QUORUM, isValidQuorum, MAX_FOLLOWERS } from '../core/quorum.ts';
import type { Member } from '../core/record.ts';
import { FAILPOINTS, type Failpoint, parseNth } from './failpoints.ts';
import { DISK_FAULTS, type DiskFault } from './store/disk-fault.ts';

export interface NodeConfig {
  /** The lab whose API this node serves; null for kvctl's own API. */
  readonly dialect: Dialect | null;
  /** The variables that show whether the environment is kvctl's or a lab's, for messages. */
  readonly recognisedBy: string;
  /** Variables that are probably misspelt, each with the intended name. */
  readonly misspelt: readonly (readonly [given: string, meant: string])[];
  /** The name of this node. While `isUnnamed` is true, it is only a placeholder. */
  readonly nodeId: string;
  /** True for a follower without NODES. It adopts the name by which the leader's first request addresses it. */
  readonly isUnnamed: boolean;
  /** NODE_ID as it was given, or null. Clients see this name, even if the other nodes use another one. */
  readonly label: string | null;
  readonly isInitialLeader: boolean;
  readonly host: string;
  /** HOSTNAME, which Docker sets to the id of the container. */
  readonly hostname: string | null;
  readonly port: number;
  /** The address at which clients and other nodes reach this node. */
  readonly publicUrl: string;
  /** Every node, this one included. Without NODES and FOLLOWER_URLS, it is the only one. */
  readonly members: readonly Member[];
  /** True if NODES is set. Otherwise this node learns the names of the others from its leader. */
  readonly knowsEveryNode: boolean;
  /** The addresses at which clients reach the other nodes, by node id, if they differ from those that the nodes use. */
  readonly publicUrls: ReadonlyMap<string, string>;
  /** Additional names that the Host header of a request may contain. */
  readonly allowedHosts: readonly string[];
  /** Null if WRITE_QUORUM is not set, and this node does not know how many others there are. */
  readonly quorum: number | null;
  /** False if `quorum` is only the default. */
  readonly isQuorumGiven: boolean;
  /** The name of the cluster if `kvctl up` started this node, otherwise null. */
  readonly managedCluster: string | null;
  readonly seed: number;
  /** The simulated link to each other node. */
  readonly network: ReadonlyMap<string, LinkSetting>;
  /** The link setting for nodes that this one learns of only from its leader. */
  readonly defaultLink: LinkSetting;
  /** True if DELAY overrides bounds of the delay that were given, too. */
  readonly hasUnusedBounds: boolean;
  /** A sentence for each bound of the delay that is given under both of its names. */
  readonly overrides: readonly string[];
  readonly store: 'sqlite' | 'memory';
  readonly dataDir: string | null;
  readonly token: string | null;
  readonly logLevel: string;
  /** The place in the program at which the node is to crash, for tests; null if there is none. */
  readonly failpoint: Failpoint | null;
  /** The commit that is to fail, for tests; null if there is none. It is set by the same variable as `failpoint`. */
  readonly diskFault: DiskFault | null;
  /** True if `POST /admin/faults` can shift the clock and let the disk fail. */
  readonly hasFaultInjection: boolean;
  /** See store/fsync.ts. */
  readonly skipsFsync: boolean;
  readonly requestTimeoutMs: Ms;
  /** The election timeout; 0 if automatic failover is off. */
  readonly failoverMs: Ms;
  readonly maxValueBytes: number;
  readonly limits: LeaderLimits;
  readonly changedSettings: Readonly<Record<string, string>>;
}

/** The placeholder name of a follower until its leader has contacted it. */
const UNNAMED = 'unnamed';

/** `errors` has one line for each: the variable, the expected value and the actual one. */
type ParsedEnvironment = { readonly config: NodeConfig } | { readonly errors: readonly string[]; readonly dataDir: string | null };

/** @param storedFollowers the number of followers in the node's data, which count even if the environment no longer names them */
export function parseEnvironment(given: Environment, storedFollowers = 0): ParsedEnvironment {
  const translated = translateEnvironment(given);
  if (!translated.isClear) return { errors: translated.errors, dataDir: null };
  const reader = new EnvironmentReader(translated.environment, translated.givenAs, translated.errors);
  const role = reader.oneOf('ROLE', ['leader', 'follower'], null);
  const host = reader.text('HOST', '127.0.0.1');
  const port = reader.integer('PORT', 8000, 1, 65_535);
  // With NODES, a follower needs a NODE_ID from that list. Without it, the follower gets its name from the leader.
  const isUnnamed = role === 'follower' && !translated.environment['NODES'];
  const label = translated.environment['NODE_ID'] || null;
  const defaultId = role === 'follower' ? null : 'n1';
  const nodeId = reader.nodeId(isUnnamed ? UNNAMED : defaultId);
  const publicUrls = new Map((reader.namedUrls('PUBLIC_URLS') ?? []).map(({ id, url }) => [id, url]));
  const publicUrl = reader.url('PUBLIC_URL', publicUrls.get(nodeId) ?? `http://${host.includes(':') ? `[${host}]` : host}:${port}`);
  const self = { id: nodeId, url: publicUrl };
  const listedNodes = reader.nodes(nodeId);
  const followerUrls = reader.urls('FOLLOWER_URLS');
  const members = listedNodes ?? [self, ...followerUrls.map((url, index) => ({ id: `n${index + 2}`, url }))];
  // Without NODES, the followers are called n2, n3, … in the order of their URLs.
  if (listedNodes === null && members.slice(1).some((member) => member.id === nodeId))
    reader.addError('NODE_ID', 'a name that none of FOLLOWER_URLS has', nodeId);
  const followers = members.length - 1;
  if (followers > MAX_FOLLOWERS) reader.addError('NODES', `at most ${MAX_FOLLOWERS} followers`, `${followers}`);
  const quorum = reader.quorum(Math.max(followers, storedFollowers), listedNodes !== null || role === 'leader');
  const store = reader.oneOf('STORE', ['sqlite', 'memory'], 'sqlite');
  const directoryName = label ?? (isUnnamed ? `follower-${port}` : nodeId);
  const dataDir = store === 'memory' ? null : reader.text('DATA_DIR', join('data', directoryName));
  const config: NodeConfig = {
    dialect: DIALECTS.get(translated.dialect) ?? null,
    recognisedBy: translated.recognisedBy,
    overrides: translated.overrides,
    misspelt: findMisspeltVariables(given),
    nodeId,
    isUnnamed,
    label,
    isInitialLeader: role === 'leader',
    host,
    hostname: given['HOSTNAME'] || null,
    port,
    publicUrl,
    members,
    knowsEveryNode: listedNodes !== null,
    publicUrls,
    allowedHosts: reader.hosts(),
    quorum,
    isQuorumGiven: Boolean(translated.environment['WRITE_QUORUM']),
    managedCluster: reader.managedCluster(),
    seed: reader.integer('SEED', Math.floor(Math.random() * 2 ** 32), 0, Number.MAX_SAFE_INTEGER),
    ...reader.network(members, nodeId),
    store: store === 'memory' ? 'memory' : 'sqlite',
    dataDir,
    token: reader.token(),
    logLevel: reader.logLevel(),
    ...reader.failpoint(store),
    skipsFsync: reader.oneOf('UNSAFE_NO_FSYNC', ['on', 'off'], 'off') === 'on',
    hasFaultInjection: reader.faultInjection(),
    requestTimeoutMs: toMs(reader.setting('REQUEST_TIMEOUT'), SECOND_MS),
    maxValueBytes: reader.setting('MAX_VALUE_BYTES'),
    limits: reader.limits(),
    failoverMs: reader.setting('FAILOVER_MS'),
    changedSettings: changedSettings(translated.environment),
  };
  return reader.errors.length === 0 ? { config } : { errors: reader.errors, dataDir };
}

/** Variables whose names are specific to kvctl, so a variable with a similar name is a typing mistake. */
const KVCTL_VARIABLES = [
  'NODE_ID',
  'FOLLOWER_URLS',
  'WRITE_QUORUM',
  'MIN_DELAY_MS',
  'MAX_DELAY_MS',
  'CLUSTER_TOKEN',
  ...Object.keys(NUMBER_SETTINGS).filter((name) => name.includes('_')),
];

/**
 * Returns names that differ from a variable by case or by one letter more or less. A replaced letter does not count:
 * NODE_IP is not NODE_ID.
 */
function findMisspeltVariables(given: Environment): [given: string, meant: string][] {
  const hasOneMoreLetter = (long: string, short: string) => [...long].some((_, at) => long.slice(0, at) + long.slice(at + 1) === short);
  return Object.keys(given).flatMap((name) => {
    const upper = name.toUpperCase();
    const meant = KVCTL_VARIABLES.find(
      (each) => each !== name && (upper === each || hasOneMoreLetter(upper, each) || hasOneMoreLetter(each, upper)),
    );
    return meant === undefined || given[meant] || !given[name] ? [] : [[name, meant] as [string, string]];
  });
}

/** Parses single variables. An invalid value adds a line to `errors` and yields a placeholder, so that one pass finds all errors. */
class EnvironmentReader {
  readonly errors: string[];
  readonly #invalid = new Set<string>();
  readonly #env: Environment;
  /** For each variable that was translated from a lab's environment, the name that the user has set. */
  readonly #givenAs: ReadonlyMap<string, string>;

  constructor(env: Environment, givenAs: ReadonlyMap<string, string>, errors: readonly string[]) {
    this.#env = env;
    this.#givenAs = givenAs;
    this.errors = [...errors];
  }

  addError(name: string, expected: string, got: string | undefined): void {
    this.#invalid.add(name);
    const originalName = this.#givenAs.get(name);
    this.errors.push(
      `${originalName === undefined ? name : `${originalName}, here ${name}`}: ` +
        `expected ${expected}, got ${got === undefined ? 'nothing' : JSON.stringify(got)}`,
    );
  }

  text(name: string, fallback: string): string {
    return this.#env[name] || fallback;
  }

  failpoint(store: string | null): Pick<NodeConfig, 'failpoint' | 'diskFault'> {
    const text = this.#env['FAILPOINT'] ?? '';
    const failpoint = parseNth(text, FAILPOINTS);
    const diskFault = parseNth(text, DISK_FAULTS);
    if (text !== '' && failpoint === null && diskFault === null) {
      const names = [...Object.keys(FAILPOINTS), ...Object.keys(DISK_FAULTS)];
      this.addError('FAILPOINT', `one of ${names.join(', ')}, with :N for the Nth time`, text);
    }
    if (diskFault !== null && store === 'memory')
      this.addError('FAILPOINT', 'STORE=sqlite with it, since memory has no disk that fails', text);
    return { failpoint, diskFault };
  }

  /** Fault injection needs a token, because otherwise every client that reaches the port could break the node. */
  faultInjection(): boolean {
    const isOn = this.oneOf('FAULT_INJECTION', ['on', 'off'], 'off') === 'on';
    if (isOn && !this.#env['CLUSTER_TOKEN']) this.addError('FAULT_INJECTION', 'CLUSTER_TOKEN to be set with it', 'on');
    return isOn;
  }

  oneOf(name: string, allowed: readonly string[], fallback: string | null): string | null {
    const value = this.#env[name] || fallback;
    if (value === null || !allowed.includes(value)) this.addError(name, `one of ${allowed.join(', ')}`, this.#env[name]);
    return value;
  }

  logLevel(): string {
    const text = this.#env['LOG_LEVEL'] || 'info';
    const expected = expectedOfSetting('LOG_LEVEL', text);
    if (expected !== null) this.addError('LOG_LEVEL', expected, text);
    return text.toLowerCase();
  }

  /** The name becomes part of commands that users paste into a shell. */
  managedCluster(): string | null {
    const name = this.#env['MANAGED_CLUSTER'] || null;
    if (name !== null && !/^[\w-]+$/.test(name)) this.addError('MANAGED_CLUSTER', 'the name of a cluster of `kvctl up`', name);
    return name;
  }

  /**
   * Parses WRITE_QUORUM. If the number of followers is unknown, the value has no upper limit and no default, so that an unset variable
   * yields null.
   */
  quorum(followers: number, isFollowerCountKnown: boolean): number | null {
    if (!isFollowerCountKnown && !this.#env['WRITE_QUORUM']) return null;
    const quorum = this.integer('WRITE_QUORUM', Math.min(DEFAULT_WRITE_QUORUM, followers), 0, Number.MAX_SAFE_INTEGER);
    if (isFollowerCountKnown && !isValidQuorum(quorum, followers))
      this.addError('WRITE_QUORUM', `an integer from 0 to ${followers}, the number of followers`, `${quorum}`);
    return quorum;
  }

  number(name: string, fallback: number, min: number, max: number): number {
    return this.#numberInRange(name, { kind: 'number', default: fallback, min, max });
  }

  integer(name: string, fallback: number, min: number, max: number): number {
    return this.#numberInRange(name, { kind: 'integer', default: fallback, min, max });
  }

  setting(name: keyof typeof NUMBER_SETTINGS): number {
    return this.#numberInRange(name, NUMBER_SETTINGS[name]);
  }

  #numberInRange(name: string, range: NumberSetting): number {
    const text = this.#env[name];
    if (!text) return range.default;
    const value = parseNumberSetting(text, range);
    if (value !== null) return value;
    this.addError(name, describeNumberSetting(range), text);
    return range.default;
  }

  nodeId(fallback: string | null): string {
    const value = this.#env.NODE_ID || fallback;
    if (value !== null && NODE_NAME.test(value)) return value;
    this.addError('NODE_ID', 'a name of letters, digits, dots, dashes and underscores, like n2', this.#env.NODE_ID);
    return 'n1';
  }

  url(name: string, fallback: string): string {
    const text = this.#env[name];
    return text ? this.#origin(name, text) : fallback;
  }

  urls(name: string): string[] {
    const text = this.#env[name];
    return text ? text.split(',').map((part) => this.#origin(name, part.trim())) : [];
  }

  hosts(): readonly string[] {
    const text = this.#env.ALLOWED_HOSTS ?? '';
    const expected = expectedOfSetting('ALLOWED_HOSTS', text);
    if (expected !== null) this.addError('ALLOWED_HOSTS', expected, text);
    return text === '' ? [] : text.split(',').map((name) => name.trim());
  }

  /** Parses `name=url,…`, which must include this node. Returns null if the variable is not set. */
  nodes(nodeId: string): Member[] | null {
    const errorsBefore = this.errors.length;
    const members = this.namedUrls('NODES');
    const isListValid = members !== null && this.errors.length === errorsBefore;
    // If NODE_ID or the list is invalid, a second error would only be a consequence of the first.
    const isNodeIdValid = !this.#invalid.has('NODE_ID');
    if (isListValid && isNodeIdValid && !members.some(({ id }) => id === nodeId))
      this.addError('NODES', `this node, ${nodeId}, among the nodes`, this.#env.NODES);
    return members;
  }

  /** Parses `name=url,…`. Returns null if the variable is not set. */
  namedUrls(name: string): Member[] | null {
    const text = this.#env[name];
    if (!text) return null;
    const parts = text.split(',');
    const members = parts.map((part) => {
      const equals = part.indexOf('=');
      const origin = parseOrigin(part.slice(equals + 1).trim());
      return { id: part.slice(0, Math.max(equals, 0)).trim(), url: origin.ok ? origin.value : '' };
    });
    const invalidIndex = members.findIndex(({ id, url }) => !NODE_NAME.test(id) || url === '');
    const hasDuplicates =
      new Set(members.map(({ id }) => id)).size < members.length || new Set(members.map(({ url }) => url)).size < members.length;
    if (invalidIndex !== -1) this.addError(name, 'name=url,name=url,… with URLs like http://127.0.0.1:8001', parts[invalidIndex]);
    else if (hasDuplicates) this.addError(name, 'every name and every URL once', text);
    return members;
  }

  token(): string | null {
    const text = this.#env.CLUSTER_TOKEN;
    if (!text) return null;
    // Secrets that were made with `echo` end with a line feed. A token of only white space is an error, so that it cannot turn off
    // authentication.
    const token = text.trim();
    if (!/^[\x21-\x7e]{8,512}$/.test(token))
      this.addError('CLUSTER_TOKEN', '8 to 512 printable characters without spaces', `${token.length} characters`);
    return token;
  }

  /** Reads the delays from DELAY, or from MIN_DELAY_MS and MAX_DELAY_MS, and the losses and cuts from their variables. */
  network(members: readonly Member[], selfId: string): Pick<NodeConfig, 'network' | 'defaultLink' | 'hasUnusedBounds'> {
    const min = this.number('MIN_DELAY_MS', 0, DELAY_BOUND.min, DELAY_BOUND.max);
    const max = this.number('MAX_DELAY_MS', defaultMaxDelayMs(min), DELAY_BOUND.min, DELAY_BOUND.max);
    if (min > max) this.addError('MIN_DELAY_MS', `at most MAX_DELAY_MS, ${max}`, `${min}`);
    const uniform: Distribution = min === max ? { kind: 'constant', value: min } : { kind: 'uniform', min, max };
    const others = members.filter((member) => member.id !== selfId).map(({ id }) => id);
    const plan = this.#env.DELAY ? this.#parseDelayPlan(this.#env.DELAY, others, selfId) : null;
    const defaultLink = { delay: plan?.all ?? uniform, loss: 0, cut: null };
    const given = parseNetworkVariables(this.#env, [selfId, ...others]);
    if (!given.ok) this.errors.push(given.message);
    const { loss, cut } = given.ok ? given.value : NO_LOSS_AND_CUTS;
    const linkTo = (id: string): LinkSetting => ({
      delay: plan?.perNode.get(id) ?? defaultLink.delay,
      loss: loss[id] ?? 0,
      cut: cutBetween(cut, selfId, id),
    });
    const network = new Map(others.map((id) => [id, linkTo(id)]));
    return { network, defaultLink, hasUnusedBounds: Boolean(plan?.all && (this.#env['MIN_DELAY_MS'] || this.#env['MAX_DELAY_MS'])) };
  }

  /** Returns null after an error. The text may also name this node, so that all nodes can have the same setting. */
  #parseDelayPlan(text: string, others: readonly string[], selfId: string): DelayPlan | null {
    const parsed = parseDelays(text);
    if (!parsed.ok) {
      this.errors.push(`DELAY: ${parsed.message}`);
      return null;
    }
    const { perNode } = parsed.value;
    const known = [selfId, ...others];
    const unknownId = [...perNode.keys()].find((id) => !known.includes(id));
    if (unknownId !== undefined) {
      this.addError('DELAY', `delays for ${known.join(', ')}`, unknownId);
      return null;
    }
    const plan = withLeaderDelay(parsed.value, known);
    const checked = checkDelays(plan, others);
    if (!checked.ok) this.errors.push(`DELAY: ${checked.message}`);
    return plan;
  }

  limits(): LeaderLimits {
    return {
      batchMax: this.setting('BATCH_MAX'),
      batchBytes: 4 * 1024 * 1024,
      pageRows: 1_000,
      window: this.setting('WINDOW'),
      queueRecords: 10_000,
      queueBytes: 16 * 1024 * 1024,
      heartbeatMs: 500,
      backoffMinMs: 50,
      backoffMaxMs: 1_000,
      retransmitMs: this.setting('RETRANSMIT_MS'),
      waitingWrites: 10_000,
      unsettledBytes: 64 * 1024 * 1024,
      quorumTimeoutMs: this.setting('QUORUM_TIMEOUT_MS'),
      failEarlyMs: this.setting('FAIL_EARLY_MS'),
      checkQuorumMs: 2_000,
      tracedWrites: 100_000,
    };
  }

  #origin(name: string, text: string): string {
    const origin = parseOrigin(text);
    if (origin.ok) return origin.value;
    this.addError(name, 'a URL like http://127.0.0.1:8001', text);
    return 'http://127.0.0.1:1';
  }
}
