/** Determines where the link of each node leads. */
import type { Engine, EngineOptions, Roles } from '../engine.ts';
import type { EtcdEngine } from '../etcd/engine.ts';
import { ProxyLink } from './link.ts';
import type { OwnsPort } from './owners.ts';

interface Ports extends Pick<EngineOptions, 'ports' | 'linkPorts'> {
  /** The ports at which the members of etcd take the connections of the others. */
  readonly peerPorts: readonly number[];
}

export function createLinks(engine: Engine, { ports, linkPorts, peerPorts }: Ports, roles: () => Roles, owns: OwnsPort): ProxyLink[] {
  // A replica connects only to the source, by a link of its own.
  if (engine.control !== null) {
    const isManagedServer = (port: number): boolean => owns(ports.indexOf(port), port);
    const links = linkPorts.map((port) => new ProxyLink(port, () => ports[roles().source] as number, null, isManagedServer));
    for (const link of links) link.isLogRequest = engine.control.isLogRequest;
    return links;
  }
  // The members of etcd all connect to each other, so each has a link in front of it. What the leader sends travels on connections that
  // the followers have made to it, and these have the delays of the followers.
  const links: ProxyLink[] = linkPorts.map(
    (port, node) =>
      new ProxyLink(
        port,
        () => peerPorts[node] as number,
        (greeting) => (node === roles().primary ? (links[(engine as EtcdEngine).peerOf(greeting) ?? -1] ?? null) : null),
        (port) => owns(node, port),
      ),
  );
  return links;
}
