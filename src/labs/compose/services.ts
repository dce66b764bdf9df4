/**
 * Derives from a submission's Compose file which services are the leader and the followers, on which ports they may listen, and
 * what the file lacks for the course's task. Pure.
 */
import { fail, ok, type Result } from '../../lib/result.ts';
import { copiesOf } from './limits.ts';
import { type Members, members } from './sandbox.ts';
import { type ComposeSettings, variablesOf } from './settings.ts';

export interface ComposeNodes {
  readonly leader: ComposeNode;
  /** The followers, in the order of the file. */
  readonly followers: readonly ComposeNode[];
  /** Services like these followers, which the leader's variables do not name. They follow it if they get its writes. */
  readonly unlisted: readonly ComposeNode[];
  /** How many more followers the leader has by its list, which no service of the file is; null if other services may be some. */
  readonly unwatched: number | null;
  /** The reason why it is unknown from outside which followers count for the quorum; null if all do. */
  readonly doubt: string | null;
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
const FOLLOWERS_VARIABLE = /FOLLOWER|REPLICA|SLAVE|SECONDAR|BACKUP|PEER|NODES|SERVERS/i;
const LEADER = /leader|master|primary/i;
const FOLLOWER = /follower|replica|slave|secondary|backup|^f-?\d+$/i;
/** Services that call a leader or a follower, and are named after it. */
const CALLER = /(^|[-_.])(tests?|tester|client|bench\w*|load\w*|dashboard|monitor\w*|ui)([-_.\d]|$)/i;
const MAX_PORTS = 4;
/** The course's task asks for this number of followers. */
const TASK_FOLLOWERS = 5;

/** `services` are those of a resolved Compose file, by name. */
export function findComposeNodes(services: Members): Result<ComposeNodes> {
  const cast = castOf(Object.entries(services).map(([name, each]) => serviceOf(name, members(each))));
  if (!cast.ok) return cast;
  const { leader, followers, unlisted, addresses, unwatched, doubt } = cast.value;
  const repeated = [leader, ...followers, ...unlisted].find(({ copies }) => copies > 1);
  if (repeated !== undefined) {
    const why = 'a check calls, stops and starts each node by itself';
    return fail(`expected a service for each node, got ${repeated.copies} replicas of ${repeated.name}: ${why}`);
  }
  const usualPorts = [...leader.ports, ...followers.flatMap(({ ports }) => ports)];
  const portsTold = (service: Service) => {
    const told = addresses.flatMap((address) => (address.service === service ? (address.port ?? []) : []));
    return [...new Set(told)];
  };
  const nodes = {
    leader: nodeOf(leader, portsTold(leader), usualPorts),
    followers: followers.flatMap((service) => {
      const told = portsTold(service);
      return told.length > 1 ? told.map((port) => nodeAt(service, port)) : [nodeOf(service, told, usualPorts)];
    }),
    unlisted: unlisted.map((service) => nodeOf(service, [], usualPorts)),
    unwatched,
    doubt,
  };
  const hidden = [nodes.leader, ...nodes.followers, ...nodes.unlisted].filter(({ ports }) => ports.length === 0).map(({ name }) => name);
  return hidden.length === 0
    ? ok(nodes)
    : fail(`expected \`ports\` or \`expose\` to say where ${hidden.join(', ')} can be reached, got neither`);
}

/** Which services are the nodes. */
interface Cast extends Pick<ComposeNodes, 'unwatched' | 'doubt'> {
  readonly leader: Service;
  readonly followers: readonly Service[];
  readonly unlisted: readonly Service[];
  /** What the leader's variables name as followers. */
  readonly addresses: readonly ServiceAddress[];
}

function castOf(all: readonly Service[]): Result<Cast> {
  const { roles, namedLeaders } = rolesOf(all);
  const told = all.filter((service) => roles.get(service) === 'leader');
  const leaders = told.length > 0 ? told : leadersByList(all, roles, namedLeaders);
  const [leader] = leaders;
  const { addresses, doubt } = leader === undefined ? { addresses: [], doubt: null } : followersListed(leader, all);
  const listed = all.filter((service) => service !== leader && addresses.some((address) => address.service === service));
  const others = all.filter((service) => service !== leader && roles.get(service) === 'follower' && !listed.includes(service));
  const followers = listed.length > 0 ? listed : others;
  if (leader === undefined || leaders.length > 1 || followers.length === 0) return fail(unclearRoles(all, leaders, followers));
  if (listed.length === 0) return ok({ leader, followers, unlisted: [], addresses, unwatched: 0, doubt });
  // A list is a lower bound: the program may know more followers from elsewhere.
  const unlisted = others.filter((service) => isLike(service, listed));
  const elsewhere = addresses.filter(({ service }) => service === null).length;
  const unwatched = elsewhere > 0 || others.length === unlisted.length ? elsewhere : null;
  return ok({ leader, followers, unlisted, addresses, unwatched, doubt });
}

function unclearRoles(all: readonly Service[], leaders: readonly Service[], followers: readonly Service[]): string {
  const namesOf = (some: readonly Service[]) => some.map(({ name }) => name).join(', ') || 'none';
  const got = `${leaders.length} and ${followers.length} (${namesOf(leaders)}; ${namesOf(followers)})`;
  return (
    `expected one leader and its followers among the services (${namesOf(all)}), told by a role in their variables, ` +
    `by the leader's list of followers or by their names, got ${got}`
  );
}

/** Returns the only node of a service. It may listen on the ports that were `told`, on its own or, without any, on `usual` ones. */
function nodeOf(service: Service, told: readonly number[], usual: readonly number[]): ComposeNode {
  const { name, published } = service;
  const own = service.ports.length === 0 ? usual : service.ports;
  const ports = [...new Set([...told, ...own])].slice(0, MAX_PORTS);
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
export function publishedPorts(services: Members): PublishedPort[] {
  return Object.entries(services).flatMap(([name, service]) =>
    [...serviceOf(name, members(service)).published].map(([inside, outside]) => ({ service: name, inside, outside })),
  );
}

/**
 * Returns the services that list others, as a leader does. If several do, or if the list has a service that is named like a leader, that
 * one leads, and the others call it.
 */
function leadersByList(all: readonly Service[], roles: Roles['roles'], named: Roles['namedLeaders']): readonly Service[] {
  const mayLead = (service: Service) => roles.get(service) !== 'follower' && !CALLER.test(service.name);
  const listing = all.filter((service) => mayLead(service) && listsIn(service, all).length > 0);
  const isCalled = listing.some((service) => listsIn(service, all).some(({ services }) => named.some((each) => services.has(each))));
  return named.length > 0 && (listing.length !== 1 || isCalled) ? named : listing;
}

interface Roles {
  readonly roles: ReadonlyMap<Service, Role>;
  /** The services that only their programs or names call leaders. */
  readonly namedLeaders: readonly Service[];
}

/** Returns the roles that the variables of the services tell and, for services without such variables, followers by their programs or names. */
function rolesOf(all: readonly Service[]): Roles {
  const roles = new Map<Service, Role>();
  const hasLeader = () => [...roles.values()].includes('leader');
  for (const variable of roleVariables(all)) {
    const told = all.map((service) => [service, roleIn(service, variable)] as const);
    // If several services are leaders by it, it does not tell a role, but for example the kind of replication.
    if (told.filter(([, role]) => role === 'leader').length > 1) continue;
    const isLed = hasLeader();
    for (const [service, role] of told) if (role !== null && !roles.has(service) && !(role === 'leader' && isLed)) roles.set(service, role);
  }
  const nodes = all.filter((service) => !CALLER.test(service.name) && !roles.has(service));
  const callNames = [({ program }: Service) => program, ({ name }: Service) => name];
  const named = callNames.map((nameOf) => nodes.filter((service) => roleNamed(nameOf(service)) === 'leader'));
  const namedLeaders = hasLeader() ? [] : (named.find(({ length }) => length === 1) ?? named.flat());
  for (const nameOf of callNames)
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
  const mayLead = (service: Service) => listsIn(service, all).length > 0 || roleNamed(`${service.program} ${service.name}`) === 'leader';
  const isTelling = (name: string) => {
    const having = all.filter(({ environment }) => environment.has(name));
    const values = new Set(having.map(({ environment }) => environment.get(name)));
    return values.size > 1 || having.length === 1 || all.some((service) => !having.includes(service) && mayLead(service));
  };
  const names = [...new Set(all.flatMap(({ environment }) => [...environment.keys()]))];
  return [IS_LEADER_VARIABLE, ...ROLE_VARIABLES].flatMap((pattern) => names.filter((name) => pattern.test(name) && isTelling(name)));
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
  const [isLeader, isFollower] = [LEADER.test(text), FOLLOWER.test(text)];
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
function listsIn(service: Service, all: readonly Service[]): AddressList[] {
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
): Pick<ComposeNodes, 'doubt'> & { readonly addresses: readonly ServiceAddress[] } {
  const [longest, ...lists] = listsIn(leader, all);
  if (longest === undefined) return { addresses: [], doubt: null };
  const known = [...longest.services];
  const isMore = ({ service }: ServiceAddress) =>
    service !== null && service !== leader && !longest.services.has(service) && isLike(service, known);
  const more = lists.filter(({ addresses }) => addresses.some(isMore));
  const names = [longest, ...more].map((list) => list.names[0]);
  return {
    addresses: [...longest.addresses, ...more.flatMap(({ addresses }) => addresses.filter(isMore))],
    doubt:
      more.length === 0 || known.length === 1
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
function isLike({ name, image }: Service, others: readonly Service[]): boolean {
  return others.some((other) => other.image === image || withoutNumbers(other.name) === withoutNumbers(name));
}

/** `FOLLOWER_1_URL` and `FOLLOWER_B_URL` become the same, and so do the services `follower1` and `follower2`. */
function withoutNumbers(name: string): string {
  return name.replace(/\d+|(?<![a-z])[a-z](?![a-z])/gi, '');
}

function serviceOf(name: string, service: Members): Service {
  const { ports, expose, command, entrypoint, build, image, container_name: container, hostname } = service;
  const variables = variablesOf(service);
  const { context, dockerfile } = members(build);
  const told = [ports, expose].flatMap((each) => (Array.isArray(each) ? each.map(portOf) : []));
  const listened = [...variables].filter(([variable]) => /(^|_)PORT$/i.test(variable)).map(([, value]) => Number(value));
  return {
    name,
    hosts: [name, container, hostname].filter((host) => typeof host === 'string'),
    environment: variables,
    image: JSON.stringify(build ?? image ?? name),
    program: [command, entrypoint, String(context ?? '').replace(/^.*\//, ''), dockerfile].flat().join(' '),
    ports: [...new Set([...told.map(({ inside }) => inside), ...listened])].filter(isPort),
    published: new Map(told.flatMap(({ inside, outside }) => (isPort(outside) ? [[inside, outside]] : []))),
    copies: copiesOf(service),
  };
}

/**
 * Parses `{ target: 8000, published: "8001" }` of Compose 2, `127.0.0.1:8001:8000/tcp` of docker-compose
 * 1.29, and `8000` of `expose`. A missing port is NaN.
 */
function portOf(port: unknown): { readonly inside: number; readonly outside: number } {
  if (typeof port === 'object' && port !== null) {
    const { target, published } = members(port);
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
  quorum: 'a variable of the leader for the write quorum, like WRITE_QUORUM',
  delays: 'variables for the least and the greatest delay, like MIN_DELAY and MAX_DELAY',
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
