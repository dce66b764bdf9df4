/**
 * Removes from a submission's Compose file what reserves or reaches addresses of this machine's networks: IP ranges, fixed
 * addresses, the default bridge that unrelated containers share, and names for the machine itself. Docker then chooses free
 * ranges. Pure.
 *
 * Containers reach each other by the names of their services, so these replace the fixed addresses in the settings.
 */

import type { SourceFile } from '../submission/source-settings.ts';
import { asMapping, type YamlMapping } from './sandbox.ts';

export interface WithoutAddresses {
  readonly file: YamlMapping;
  /** One line per fixed address that a program contains, where no setting can replace it. */
  readonly refused: readonly string[];
}

const LEFT_OUT_OF_NETWORKS = new Set(['ipam', 'enable_ipv4', 'enable_ipv6']);
/** `default` is Docker's other name for it. */
const SHARED_BRIDGE = /^(bridge|default)$/;
/** Their values are in the services' variables. */
const VARIABLES_FILE = /\.env$/;

/** `resolved` is the parsed output of `docker compose config`. */
export function withoutAddresses(resolved: YamlMapping, sources: readonly SourceFile[]): WithoutAddresses {
  const services = Object.entries(asMapping(resolved['services'])).map(([name, service]) => [name, asMapping(service)] as const);
  const fixed = services.flatMap(([name, { networks }]) =>
    Object.values(asMapping(networks)).flatMap((endpoint) => {
      const { ipv4_address: address } = asMapping(endpoint);
      return typeof address === 'string' ? [{ name, address, pattern: patternOf(address) }] : [];
    }),
  );
  const refused = fixed.flatMap(({ name, address, pattern }) =>
    sources
      .filter((source) => !VARIABLES_FILE.test(source.name) && source.text.search(pattern) !== -1)
      .map((source) => `${name}: the fixed address ${address}, which ${source.name} contains. Use the name ${name} there`),
  );
  const named = (value: unknown) =>
    JSON.parse(fixed.reduce((text, { name, pattern }) => text.replaceAll(pattern, name), JSON.stringify(value))) as YamlMapping;
  const file = {
    ...resolved,
    services: Object.fromEntries(services.map(([name, service]) => [name, named(inOwnNetworks(service, fixed))])),
    networks: mapMembers(asMapping(resolved['networks']), (network) =>
      without(asMapping(network), (name) => LEFT_OUT_OF_NETWORKS.has(name)),
    ),
  };
  return { file, refused: [...new Set(refused)] };
}

function inOwnNetworks(service: YamlMapping, fixed: readonly { readonly pattern: RegExp }[]): YamlMapping {
  const { networks, network_mode: mode, extra_hosts: hosts, mac_address: _, ...others } = service;
  const isElsewhere = (host: unknown) => !/host-gateway/.test(`${host}`) && fixed.every(({ pattern }) => `${host}`.search(pattern) === -1);
  return {
    ...others,
    ...(SHARED_BRIDGE.test(`${mode}`) ? {} : { network_mode: mode }),
    extra_hosts: Array.isArray(hosts) ? hosts.filter(isElsewhere) : [],
    networks: mapMembers(asMapping(networks), (endpoint) => without(asMapping(endpoint), (name) => name !== 'aliases')),
  };
}

/** Matches the address, and not a longer one that contains it. */
function patternOf(address: string): RegExp {
  return new RegExp(`(?<![\\d.])${RegExp.escape(address)}(?!\\.?\\d)`, 'g');
}

function mapMembers(all: YamlMapping, map: (value: unknown) => unknown): YamlMapping {
  return Object.fromEntries(Object.entries(all).map(([name, value]) => [name, map(value)]));
}

function without(all: YamlMapping, isLeftOut: (name: string) => boolean): YamlMapping {
  return Object.fromEntries(Object.entries(all).filter(([name]) => !isLeftOut(name)));
}
