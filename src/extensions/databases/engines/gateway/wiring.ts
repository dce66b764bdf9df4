/**
 * Determines where the link of each node leads.
 *
 * `owns` returns false if an unrelated program has taken the port of a server.
 */

import type { EtcdEngine } from '../../etcd/engine.ts';
import type { Engine, EngineOptions, PrimaryControl, Roles } from '../engine.ts';
import { ProxyLink } from './link.ts';
import type { OwnsPort } from './owners.ts';

interface LinkPorts extends Pick<EngineOptions, 'ports' | 'linkPorts'> {
  /** The ports at which the members of etcd take the connections of the others. */
  readonly peerPorts: readonly number[];
}

/** Returns one link per node. `roles` is called for each new connection, because a promotion changes them. */
export function createLinks(engine: Engine, ports: LinkPorts, roles: () => Roles, owns: OwnsPort): ProxyLink[] {
  // Only etcd has no `control`, because its members elect their leader themselves.
  if (engine.control === null) return linksToMembers(engine as EtcdEngine, ports, roles, owns);
  return linksToSource(engine.control, ports, roles, owns);
}

/** A replica connects only to the source, through a link of its own. */
function linksToSource(control: PrimaryControl, { ports, linkPorts }: LinkPorts, roles: () => Roles, owns: OwnsPort): ProxyLink[] {
  const portOfSource = (): number => ports[roles().source] as number;
  const isManagedServer = (port: number): boolean => owns(ports.indexOf(port), port);
  return linkPorts.map((linkPort) => {
    const link = new ProxyLink(linkPort, portOfSource, { isManagedServer });
    link.isLogRequest = control.isLogRequest;
    return link;
  });
}

/**
 * The members of etcd all connect to each other, so each has a link in front of it. The leader sends its log on connections that the
 * followers have made to it. Such a connection arrives at the leader's link, but needs the delay of the follower's link.
 */
function linksToMembers(engine: EtcdEngine, { linkPorts, peerPorts }: LinkPorts, roles: () => Roles, owns: OwnsPort): ProxyLink[] {
  const links: ProxyLink[] = [];
  for (const [node, linkPort] of linkPorts.entries()) {
    const portOfMember = (): number => peerPorts[node] as number;
    const isManagedServer = (port: number): boolean => owns(node, port);
    // The greeting is the first data of a connection, which name the member that made it. The owner is the link whose delay applies.
    const ownerByGreeting = (greeting: string): ProxyLink | null => {
      if (node !== roles().primary) return null;
      const follower = engine.peerOf(greeting);
      return follower === null ? null : (links[follower] ?? null);
    };
    links.push(new ProxyLink(linkPort, portOfMember, { ownerByGreeting, isManagedServer }));
  }
  return links;
}
