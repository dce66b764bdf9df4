import { connect } from 'node:net';

const HOST = '127.0.0.1';
/** How long to wait for a connection, in ms. On loopback it is accepted or refused at once, unless a firewall drops packets. */
const CONNECT_TIMEOUT_MS = 300;

/** Returns whether a process accepts a connection at the port, in time. */
export function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: HOST, port });
    const end = (answer: boolean) => {
      socket.destroy();
      resolve(answer);
    };
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => end(false));
    socket.once('connect', () => end(true));
    socket.once('error', () => end(false));
  });
}
