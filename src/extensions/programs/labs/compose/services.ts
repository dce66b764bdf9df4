/**
 * Derives from a submission's Compose file which services are the leader and the followers, on which ports they may listen, and
 * what the file lacks for the course's task. Pure.
 */

import { fail, ok, type Result } from '../../../../lib/result.ts';
import type { ComposeNames } from '../api/mapping-file.ts';
import { copiesOf } from './limits.ts';
import { asMapping, type YamlMapping } from './sandbox.ts';
import { type ComposeSettings, variablesOf } from './settings.ts';

export interface ComposeNodes {
  readonly leader: ComposeNode;
  /** The followers, in the order of the file. */
  readonly followers: readonly ComposeNode[];
  /** Services like these followers, which the leader's variables do not name. They follow it if they get its writes. */
  readonly unlisted: readonly ComposeNode[];
  /** The number of followers in the leader's list that are not services of the file; null if other services may be followers, too. */
  readonly otherFollowerCount: number | null;
  /** The reason why it is unknown from outside which followers count for the quorum; null if all do. */
  readonly whyQuorumUnclear: string | null;
  /** The variable that names the leader, if only that singles it out. A write has to confirm this assumption. */
  readonly leaderAssumedFrom?: string | undefined;
}

export interface ComposeNode {
  /** The name of the service or, if several nodes run in it, `service:port`. */
  readonly name: string;
  readonly service: string;
  /** Ports inside the container, the most likely first. */
  readonly ports: readonly number[];
  /**
   * The address to show to people, as the submission's own file has it: `http://127.0.0.1:5000`,
   * or `http://f1:5000` if only containers can reach it.
   */
  readonly url: string;
}

/** A port of a service that the file publishes on its author's machine. */
export interface PublishedPort {
  readonly service: string;
  readonly inside: number;
  readonly outside: number;
}

interface Service {
  readonly name: string;
  /** The names by which other services may address it. */
  readonly hosts: readonly string[];
  readonly environment: ReadonlyMap<string, string>;
  /** How the program is started and built, which often names its role. */
  readonly program: string;
  /** What the image is or is made of, as text. */
  readonly image: string;
  readonly ports: readonly number[];
  /** The ports of this machine on which the file publishes those inside. */
  readonly published: ReadonlyMap<number, number>;
  /** How many containers it has. */
  readonly copies: number;
}

type Role = 'leader' | 'follower';

/** Names of variables that may tell a role, the most certain first. */
const ROLE_VARIABLES = [/^ROLE$/i, /_ROLE$/i, /(^|_)TYPE$/i, /(^|_)MODE$/i];
const IS_LEADER_VARIABLE = /^(IS_)?(LEADER|MASTER|PRIMARY)$/i;
export const FOLLOWERS_VARIABLE = /FOLLOWER|REPLICA|SLAVE|SECONDAR|BACKUP|PEER|NODES|SERVERS/i;
const LEADER = /leader|master|primary/i;
const FOLLOWER = /follower|replica|slave|secondary|backup|^f-?\d+$/i;
/** Clients such as `leader-test`, whose names may contain a role although they are not nodes. */
const CLIENT_SERVICE = /(^|[-_.])(tests?|tester|client|bench\w*|load\w*|dashboard|monitor\w*|ui)([-_.\d]|$)/i;
const MAX_PORTS = 4;
/** The course's task asks for this number of followers. */
const TASK_FOLLOWERS = 5;

/** `services` are those of a resolved Compose file, by name. */
export function findComposeNodes(services: YamlMapping, names: ComposeNames = {}): Result<ComposeNodes> {
  const assignment = assignRoles(parseServices(services), names);
  if (!assignment.ok) return assignment;
  const { leader, followers, unlisted, addresses, otherFollowerCount, whyQuorumUnclear } = assignment.value;
  const replicated = [leader, ...followers, ...unlisted].find(({ copies }) => copies > 1);
  if (replicated !== undefined) {
    const why = 'a check calls, stops and starts each node by itself';
    return fail(`expected a service for each node, got ${replicated.copies} replicas of ${replicated.name}: ${why}`);
  }
  const fallbackPorts = [...leader.ports, ...followers.flatMap(({ ports }) => ports)];
  const listedPorts = (service: Service) => {
    const ports = addresses.flatMap((address) => (address.service === service ? (address.port ?? []) : []));
    return [...new Set(ports)];
  };
  const nodes = {
    leader: nodeOf(leader, listedPorts(leader), fallbackPorts),
    followers: followers.flatMap((service) => {
      const ports = listedPorts(service);
      // A service that the leader lists with several ports runs several nodes.
      return ports.length > 1 ? ports.map((port) => nodeAt(service, port)) : [nodeOf(service, ports, fallbackPorts)];
    }),
    unlisted: unlisted.map((service) => nodeOf(service, [], fallbackPorts)),
    otherFollowerCount,
    whyQuorumUnclear,
    leaderAssumedFrom: assignment.value.leaderAssumedFrom,
  };
  const withoutPorts = [nodes.leader, ...nodes.followers, ...nodes.unlisted]
    .filter(({ ports }) => ports.length === 0)
    .map(({ name }) => name);
  return withoutPorts.length === 0
    ? ok(nodes)
    : fail(`expected \`ports\` or \`expose\` to say where ${withoutPorts.join(', ')} can be reached, got neither`);
}

/** Returns false if a mapping file has to name the leader or the followers. */
export function hasClearRoles(services: YamlMapping, names: ComposeNames): boolean {
  return assignRoles(parseServices(services), names).ok;
}

/** Which services are the nodes. */
interface RoleAssignment extends Pick<ComposeNodes, 'otherFollowerCount' | 'whyQuorumUnclear' | 'leaderAssumedFrom'> {
  readonly leader: Service;
  readonly followers: readonly Service[];
  readonly unlisted: readonly Service[];
  /** What the leader's variables name as followers. */
  readonly addresses: readonly ServiceAddress[];
}

function assignRoles(all: readonly Service[], names: ComposeNames): Result<RoleAssignment> {
  const unknown = [names.leader ?? [], names.followers ?? []].flat().filter((name) => !all.some((service) => service.name === name));
  if (unknown.length > 0) return fail(`the mapping names ${unknown.join(', ')}, but the services are ${namesOf(all)}`);
  const inferred = inferRoles(all);
  const chosen = chooseLeader(all, inferred, names);
  if (!chosen.ok) return chosen;
  const { leader, leaderAssumedFrom } = chosen.value;
  const { addresses, whyQuorumUnclear } = followersListed(leader, all);
  const known = { leader, leaderAssumedFrom, addresses, whyQuorumUnclear, unlisted: [] };
  const rest = all.filter((service) => service !== leader);
  const listed = rest.filter((service) => addresses.some((address) => address.service === service));
  const externalCount = addresses.filter(({ service }) => service === null).length;
  if (names.followers !== undefined) {
    const followers = rest.filter(({ name }) => names.followers?.includes(name));
    const omitted = listed.filter((service) => !followers.includes(service));
    return ok({ ...known, followers, otherFollowerCount: externalCount + omitted.length });
  }
  const others = rest.filter((service) => inferred.roles.get(service) === 'follower' && !listed.includes(service));
  if (listed.length === 0) {
    const followers = others.length > 0 ? others : rest.filter((service) => isLinkedCopy(service, leader, all));
    if (followers.length === 0) return fail(`${leader.name} has no followers among the services (${namesOf(all)})`);
    return ok({ ...known, followers, otherFollowerCount: 0 });
  }
  // A list is a lower bound: the program may know more followers from elsewhere.
  const unlisted = others.filter((service) => resembles(service, listed));
  const otherFollowerCount = externalCount > 0 || others.length === unlisted.length ? externalCount : null;
  return ok({ ...known, followers: listed, unlisted, otherFollowerCount });
}

type ChosenLeader = Pick<RoleAssignment, 'leader' | 'leaderAssumedFrom'>;

function chooseLeader(all: readonly Service[], { roles, namedLeaders }: Roles, names: ComposeNames): Result<ChosenLeader> {
  const given = all.find(({ name }) => name === names.leader);
  if (given !== undefined) return ok({ leader: given });
  const mayLead = ({ name }: Service) => names.followers?.includes(name) !== true;
  const declared = all.filter((service) => roles.get(service) === 'leader');
  const leaders = (declared.length > 0 ? declared : leadersByList(all, roles, namedLeaders)).filter(mayLead);
  const [leader] = leaders;
  if (leader !== undefined && leaders.length === 1) return ok({ leader });
  const assumed = leaderByVariable(all);
  if (assumed !== null && mayLead(assumed.leader) && roles.get(assumed.leader) !== 'follower') return ok(assumed);
  return fail(
    leader === undefined ? `no service is marked as the leader (${namesOf(all)})` : `each of ${namesOf(leaders)} may be the leader`,
  );
}

/** Returns the service that a variable of other nodes names, like `LEADER_ID: node1`; null unless there is exactly one. */
function leaderByVariable(all: readonly Service[]): ChosenLeader | null {
  const nodes = all.filter(({ name }) => !CLIENT_SERVICE.test(name));
  const variables = new Set(nodes.flatMap(({ environment }) => [...environment.keys()]));
  const candidates = [...variables].flatMap((variable): ChosenLeader[] => {
    // `ROLE: leader` is about its own service, even if another one has that name.
    if (ROLE_VARIABLES.some((pattern) => pattern.test(variable))) return [];
    const holders = nodes.filter(({ environment }) => environment.has(variable));
    const values = holders.map(({ environment }) => environment.get(variable));
    const [leader, ...more] = servicesIn(values.join(' '), all);
    if (leader === undefined || more.length > 0) return [];
    const others = holders.filter((holder) => holder !== leader);
    // The nodes may also name a database, which runs another program.
    return LEADER.test(variable) || resembles(leader, others) ? [{ leader, leaderAssumedFrom: variable }] : [];
  });
  const [first = null] = candidates;
  return candidates.every(({ leader }) => leader === first?.leader) ? first : null;
}

/** Returns true if the service resembles the leader, and a variable of one of the two names the other. */
function isLinkedCopy(service: Service, leader: Service, all: readonly Service[]): boolean {
  if (CLIENT_SERVICE.test(service.name) || !resembles(service, [leader])) return false;
  const namedBy = ({ environment }: Service) => servicesIn([...environment.values()].join(' '), all);
  return namedBy(leader).has(service) || namedBy(service).has(leader);
}

function servicesIn(text: string, all: readonly Service[]): ReadonlySet<Service> {
  return new Set(addressesIn(text, all).flatMap(({ service }) => service ?? []));
}

function namesOf(services: readonly Service[]): string {
  return services.map(({ name }) => name).join(', ') || 'none';
}

/** Returns the only node of a service. Its candidate ports are those that the leader lists, then those that it declares, if any. */
function nodeOf(service: Service, listed: readonly number[], fallbackPorts: readonly number[]): ComposeNode {
  const { name, published } = service;
  const declaredPorts = service.ports.length === 0 ? fallbackPorts : service.ports;
  const ports = [...new Set([...listed, ...declaredPorts])].slice(0, MAX_PORTS);
  const [first] = published.values();
  return { name, service: name, ports, url: urlOf(name, ports[0], published.get(ports[0] ?? 0) ?? first) };
}

/** Returns one of several nodes in a service. */
function nodeAt({ name, published }: Service, port: number): ComposeNode {
  return { name: `${name}:${port}`, service: name, ports: [port], url: urlOf(name, port, published.get(port)) };
}

function urlOf(service: string, port: number | undefined, published: number | undefined): string {
  return published === undefined ? `http://${service}:${port}` : `http://127.0.0.1:${published}`;
}

/** `services` are those of a resolved Compose file, by name. */
export function publishedPorts(services: YamlMapping): PublishedPort[] {
  return Object.entries(services).flatMap(([name, service]) =>
    [...parseService(name, asMapping(service)).published].map(([inside, outside]) => ({ service: name, inside, outside })),
  );
}

/**
 * Returns the services that list others, as a leader does. If several do, or if the list has a service that is named like a leader, that
 * one leads, and the others call it.
 */
function leadersByList(all: readonly Service[], roles: Roles['roles'], named: Roles['namedLeaders']): readonly Service[] {
  const mayLead = (service: Service) => roles.get(service) !== 'follower' && !CLIENT_SERVICE.test(service.name);
  const listing = all.filter((service) => mayLead(service) && addressListsIn(service, all).length > 0);
  const isCalled = listing.some((service) => addressListsIn(service, all).some(({ services }) => named.some((each) => services.has(each))));
  return named.length > 0 && (listing.length !== 1 || isCalled) ? named : listing;
}

interface Roles {
  readonly roles: ReadonlyMap<Service, Role>;
  /** The services that only their programs or names call leaders. */
  readonly namedLeaders: readonly Service[];
}

/**
 * Returns the roles that the variables of the services tell and, for services without such variables, followers by their programs or names.
 */
function inferRoles(all: readonly Service[]): Roles {
  const roles = new Map<Service, Role>();
  const hasLeader = () => [...roles.values()].includes('leader');
  for (const variable of roleVariables(all)) {
    const declared = all.map((service) => [service, roleIn(service, variable)] as const);
    // A variable that makes several services leaders is not about roles, but for example about the kind of replication.
    if (declared.filter(([, role]) => role === 'leader').length > 1) continue;
    const hadLeader = hasLeader();
    for (const [service, role] of declared) {
      // The variables that came earlier are more certain, so their roles and their leader stay.
      if (role === null || roles.has(service) || (role === 'leader' && hadLeader)) continue;
      roles.set(service, role);
    }
  }
  const nodes = all.filter((service) => !CLIENT_SERVICE.test(service.name) && !roles.has(service));
  const nameSources = [({ program }: Service) => program, ({ name }: Service) => name];
  const named = nameSources.map((nameOf) => nodes.filter((service) => roleNamed(nameOf(service)) === 'leader'));
  const namedLeaders = hasLeader() ? [] : (named.find(({ length }) => length === 1) ?? named.flat());
  for (const nameOf of nameSources)
    for (const service of nodes)
      if (!namedLeaders.includes(service) && !roles.has(service) && roleNamed(nameOf(service)) === 'follower')
        roles.set(service, 'follower');
  return { roles, namedLeaders };
}

/**
 * Returns the names of the variables that may tell roles, the most certain first. A value that is the same for all services that have it
 * tells nothing, unless one of the others may be the leader.
 */
function roleVariables(all: readonly Service[]): string[] {
  const mayLead = (service: Service) =>
    addressListsIn(service, all).length > 0 || roleNamed(`${service.program} ${service.name}`) === 'leader';
  const distinguishesRoles = (name: string) => {
    const having = all.filter(({ environment }) => environment.has(name));
    const values = new Set(having.map(({ environment }) => environment.get(name)));
    return values.size > 1 || having.length === 1 || all.some((service) => !having.includes(service) && mayLead(service));
  };
  const names = [...new Set(all.flatMap(({ environment }) => [...environment.keys()]))];
  return [IS_LEADER_VARIABLE, ...ROLE_VARIABLES].flatMap((pattern) =>
    names.filter((name) => pattern.test(name) && distinguishesRoles(name)),
  );
}

function roleIn({ environment }: Service, variable: string): Role | null {
  const value = environment.get(variable) ?? '';
  if (IS_LEADER_VARIABLE.test(variable)) {
    if (/^(true|1|yes)$/i.test(value)) return 'leader';
    return /^(false|0|no)$/i.test(value) ? 'follower' : null;
  }
  if (LEADER.test(value)) return 'leader';
  return FOLLOWER.test(value) ? 'follower' : null;
}

function roleNamed(text: string): Role | null {
  const isLeader = LEADER.test(text);
  const isFollower = FOLLOWER.test(text);
  if (isLeader === isFollower) return null;
  return isLeader ? 'leader' : 'follower';
}

interface ServiceAddress {
  /** null if it is not a service of the file. */
  readonly service: Service | null;
  readonly port: number | null;
}

/** The addresses in one variable of a service, or in several whose names differ only in a number: FOLLOWER_1_URL, FOLLOWER_2_URL. */
interface AddressList {
  readonly names: readonly string[];
  readonly addresses: readonly ServiceAddress[];
  /** The other services among them. */
  readonly services: ReadonlySet<Service>;
}

/** Returns the lists of nodes in the variables of this service that name at least one other service, the longest first. */
function addressListsIn(service: Service, all: readonly Service[]): AddressList[] {
  const variables = [...service.environment].filter(([name]) => FOLLOWERS_VARIABLE.test(name));
  const lists = [...Map.groupBy(variables, ([name]) => withoutNumbers(name)).values()].map((some): AddressList => {
    const addresses = some.flatMap(([, value]) => addressesIn(value, all));
    const services = addresses.flatMap((address) => (address.service === service ? [] : (address.service ?? [])));
    return { names: some.map(([name]) => name), addresses, services: new Set(services) };
  });
  return lists.filter(({ services }) => services.size > 0).toSorted((a, b) => b.services.size - a.services.size);
}

/**
 * Collects the followers in the leader's variables: the longest list, and services of other lists that are like those in it,
 * unlike a database that has a replica. Such additional followers may be of another kind, for which no write waits.
 */
function followersListed(
  leader: Service,
  all: readonly Service[],
): Pick<ComposeNodes, 'whyQuorumUnclear'> & { readonly addresses: readonly ServiceAddress[] } {
  const [longest, ...lists] = addressListsIn(leader, all);
  if (longest === undefined) return { addresses: [], whyQuorumUnclear: null };
  const known = [...longest.services];
  const isAdditionalFollower = ({ service }: ServiceAddress) =>
    service !== null && service !== leader && !longest.services.has(service) && resembles(service, known);
  const additionalLists = lists.filter(({ addresses }) => addresses.some(isAdditionalFollower));
  const names = [longest, ...additionalLists].map((list) => list.names[0]);
  return {
    addresses: [...longest.addresses, ...additionalLists.flatMap(({ addresses }) => addresses.filter(isAdditionalFollower))],
    whyQuorumUnclear:
      additionalLists.length === 0 || known.length === 1
        ? null
        : `the leader's variables ${names.join(' and ')} name different followers, ` +
          'and whether all of them count for the quorum is not seen from outside',
  };
}

function addressesIn(text: string, all: readonly Service[]): ServiceAddress[] {
  return [...text.matchAll(/(?<![\w.-])(\w[\w.-]*)(?::(\d+))?(?![\w.-])/g)].flatMap(([, host = '', port]): ServiceAddress[] => {
    const service = all.find(({ hosts }) => hosts.includes(host)) ?? null;
    // Without a port, what is not a service may be any word.
    return service === null && port === undefined ? [] : [{ service, port: port === undefined ? null : Number(port) }];
  });
}

/** Returns true if the service runs the same program as one of the others, or is called like it but for a number or a letter. */
function resembles({ name, image }: Service, others: readonly Service[]): boolean {
  return others.some((other) => other.image === image || withoutNumbers(other.name) === withoutNumbers(name));
}

/** `FOLLOWER_1_URL` and `FOLLOWER_B_URL` become the same, and so do the services `follower1` and `follower2`. */
function withoutNumbers(name: string): string {
  return name.replace(/\d+|(?<![a-z])[a-z](?![a-z])/gi, '');
}

function parseServices(services: YamlMapping): Service[] {
  return Object.entries(services).map(([name, service]) => parseService(name, asMapping(service)));
}

function parseService(name: string, service: YamlMapping): Service {
  const { ports, expose, command, entrypoint, build, image, container_name: container, hostname } = service;
  const variables = variablesOf(service);
  const { context, dockerfile } = asMapping(build);
  const declared = [ports, expose].flatMap((each) => (Array.isArray(each) ? each.map(parsePort) : []));
  const listened = [...variables].filter(([variable]) => /(^|_)PORT$/i.test(variable)).map(([, value]) => Number(value));
  return {
    name,
    hosts: [name, container, hostname].filter((host) => typeof host === 'string'),
    environment: variables,
    image: JSON.stringify(build ?? image ?? name),
    program: [command, entrypoint, String(context ?? '').replace(/^.*\//, ''), dockerfile].flat().join(' '),
    ports: [...new Set([...declared.map(({ inside }) => inside), ...listened])].filter(isPort),
    published: new Map(declared.flatMap(({ inside, outside }) => (isPort(outside) ? [[inside, outside]] : []))),
    copies: copiesOf(service),
  };
}

/**
 * Parses `{ target: 8000, published: "8001" }` of Compose 2, `127.0.0.1:8001:8000/tcp` of docker-compose
 * 1.29, and `8000` of `expose`. A missing port is NaN.
 */
function parsePort(port: unknown): { readonly inside: number; readonly outside: number } {
  if (typeof port === 'object' && port !== null) {
    const { target, published } = asMapping(port);
    return { inside: Number(target), outside: Number(published ?? Number.NaN) };
  }
  const [, outside, inside] = /(?:(?:^|:)(\d{1,9}):)?(?<!\d)(\d{1,9})(?:\/tcp)?$/.exec(String(port)) ?? [];
  return { inside: Number(inside), outside: Number(outside ?? Number.NaN) };
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port > 0 && port < 65_536;
}

/** What the course's task asks of a Compose file. */
export const ASKED_OF_FILE = {
  followers: `${TASK_FOLLOWERS} followers`,
  containers: 'a container for each follower',
  quorum: 'a variable of the leader for the write quorum',
  delays: 'variables for the least and the greatest delay',
} as const;

/**
 * Returns what the course's task asks of a Compose file and was not found, in words that continue a sentence. This is not a
 * failure, because kvctl may not recognise the names of the variables.
 */
export function lackingIn(
  { followers, unlisted }: Pick<ComposeNodes, 'followers' | 'unlisted'>,
  { quorum, delay }: ComposeSettings,
): string[] {
  const all = [...followers, ...unlisted];
  const containers = new Set(all.map(({ service }) => service)).size;
  return [
    all.length < TASK_FOLLOWERS && `${ASKED_OF_FILE.followers} (there ${all.length === 1 ? 'is 1' : `are ${all.length}`})`,
    containers < all.length && `${ASKED_OF_FILE.containers} (${all.length} share ${containers})`,
    quorum === null && ASKED_OF_FILE.quorum,
    delay === null && ASKED_OF_FILE.delays,
  ].filter((line) => line !== false);
}
