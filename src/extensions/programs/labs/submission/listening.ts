/** Tells from the kernel's table of sockets where a program listens, for people whose server cannot be reached. Pure. */

/** The state of a socket that listens. */
const LISTEN = '0A';
/** Docker's own name server, which every container has. */
const DOCKER_DNS = '0B00007F';
const LOOPBACK = ['0100007F', '00000000000000000000000001000000'];

/**
 * Returns the end of a sentence that explains a missing response, or an empty text. `table` is the text of /proc/net/tcp and
 * /proc/net/tcp6 of a container, and `expected` the ports in its Compose file.
 */
export function listeningText(table: string, expected: readonly number[]): string {
  const sockets = listeningIn(table);
  const open = [...new Set(sockets.filter(({ isLocal }) => !isLocal).map(({ port }) => port))];
  if (open.some((port) => expected.includes(port))) return '';
  const local = sockets.find(({ isLocal, port }) => isLocal && expected.includes(port));
  if (local !== undefined)
    return `: it listens on 127.0.0.1:${local.port}, which only its own container can reach. Make it listen on 0.0.0.0`;
  return open.length === 0 ? ': it listens on no port' : `: it listens on ${open.join(' and ')}, which the Compose file does not name`;
}

/** Returns false for a program that has not got so far, or never will. */
export function listensAnywhere(table: string): boolean {
  return listeningIn(table).length > 0;
}

/** The state of a connection that this side has closed within the last minute. */
const TIME_WAIT = '06';

/**
 * Returns how many connections between the leader and its followers were closed within the last minute, from their tables of sockets.
 * `ports` are those of the followers. The side that closes first keeps the record. Connections of other clients do not count.
 */
export function closedBetween(leader: string, followers: readonly string[], ports: readonly number[]): number {
  const own = connectionsIn(leader);
  const addresses = new Set(own.map(({ from }) => from));
  const byLeader = own.filter(({ state, remotePort }) => state === TIME_WAIT && ports.includes(remotePort));
  const byFollowers = followers
    .flatMap(connectionsIn)
    .filter(({ state, localPort, to }) => state === TIME_WAIT && ports.includes(localPort) && addresses.has(to));
  return byLeader.length + byFollowers.length;
}

function connectionsIn(table: string) {
  const rows = table.matchAll(/^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) ([0-9A-F]+):([0-9A-F]{4}) (\S\S) /gm);
  return [...rows].map(([, local = '', localPort = '', remote = '', remotePort = '', state]) => ({
    // An IPv4 address is the end of its form in the table of IPv6.
    from: local.slice(-8),
    to: remote.slice(-8),
    localPort: Number.parseInt(localPort, 16),
    remotePort: Number.parseInt(remotePort, 16),
    state,
  }));
}

function listeningIn(table: string): { readonly isLocal: boolean; readonly port: number }[] {
  return [...table.matchAll(/^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) \S+ (\S\S) /gm)]
    .filter(([, address, , state]) => state === LISTEN && address !== DOCKER_DNS)
    .map(([, address = '', port = '']) => ({ isLocal: LOOPBACK.includes(address), port: Number.parseInt(port, 16) }));
}
