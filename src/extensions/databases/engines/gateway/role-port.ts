/**
 * A port for applications. It forwards each new connection to the node that has a role now (the primary, or a replica), as a DNS name or a
 * load balancer would. A promotion does not close connections, because that would hide the bugs of pools that stay with a demoted primary.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

const HOST = '127.0.0.1';

export interface RolePorts {
  readonly leader: RolePort;
  readonly replica: RolePort;
}

export class RolePort {
  /** How many clients have connected. */
  connections = 0;
  /** Decides whether the server at a port may get a connection now. It must not reject. */
  admits: (port: number) => Promise<boolean> = async () => true;
  readonly #port: number;
  readonly #candidates: () => readonly number[];
  readonly #isManagedServer: (port: number) => boolean;
  readonly #fallbacks: () => readonly number[];
  /** The clients that no candidate has accepted. */
  readonly #fallbackClients = new Set<Socket>();
  readonly #server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => void this.#serve(client));

  /**
   * @param candidates returns the ports of the servers that may take a connection, the preferred one first
   * @param isManagedServer returns false if another program has the port of a server. It gets no connection, and so no password
   * @param fallbacks returns the ports of the servers that take a connection if no candidate does
   */
  constructor(
    port: number,
    candidates: () => readonly number[],
    isManagedServer: (port: number) => boolean,
    fallbacks: () => readonly number[] = () => [],
  ) {
    this.#port = port;
    this.#candidates = candidates;
    this.#isManagedServer = isManagedServer;
    this.#fallbacks = fallbacks;
  }

  /** Rejects with the error of `listen`, for example EADDRINUSE. */
  async open(): Promise<void> {
    await once(this.#server.listen(this.#port, HOST), 'listening');
  }

  /**
   * Closes the connections that went to the primary while no replica ran. Call it when a replica has returned. An application's pool would
   * otherwise read from the primary for ever, and hide all later stale reads.
   */
  endFallbacks(): void {
    for (const client of this.#fallbackClients) client.destroy();
  }

  async #serve(client: Socket): Promise<void> {
    this.connections += 1;
    client.on('error', () => undefined);
    const server = (await this.#connect(this.#candidates())) ?? (await this.#fallBack(client));
    if (server === null || client.destroyed) {
      server?.destroy();
      client.destroy();
      return;
    }
    forward(client, server);
    forward(server, client);
  }

  async #fallBack(client: Socket): Promise<Socket | null> {
    if (client.destroyed) return null;
    this.#fallbackClients.add(client);
    client.once('close', () => this.#fallbackClients.delete(client));
    return this.#connect(this.#fallbacks());
  }

  async #connect(ports: readonly number[]): Promise<Socket | null> {
    for (const port of ports) {
      if (!(await this.admits(port))) continue;
      const server = connect({ host: HOST, port, noDelay: true, allowHalfOpen: true }).on('error', () => undefined);
      const isConnected = await once(server, 'connect').then(
        () => true,
        () => false,
      );
      if (isConnected && this.#isManagedServer(port)) return server;
      server.destroy();
    }
    return null;
  }
}

/** What the source has sent is delivered before the other side is closed, because the last message of a server says why it ends. */
function forward(source: Socket, target: Socket): void {
  source.pipe(target);
  source.once('close', () => target.destroySoon());
}
