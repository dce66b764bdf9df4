/**
 * Asks the operating system whether a process is at the other end of a connection within this machine, and was started with the
 * cluster's token.
 *
 * Only the named process is examined. The system shows it only to root and to the user of the process, so other users do not
 * accept it. Linux has it in /proc; on macOS, `lsof` and `ps` report it.
 */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import type { Socket } from 'node:net';

const ESTABLISHED = '01';
const LISTENING = '0A';

/** Returns true if both ends of the connection are on this machine, and for a connection that was closed, which has no addresses. */
export function isLocal({ remoteAddress = '127.0.0.1', localAddress }: Pick<Socket, 'remoteAddress' | 'localAddress'>): boolean {
  return remoteAddress === localAddress || /^(?:::ffff:)?127\./.test(remoteAddress);
}

/**
 * Returns true if the process has the other end of the connection, and was started with this token in its environment, as every
 * node is.
 */
export async function isStartedWith(token: string, pid: number, socket: Socket): Promise<boolean> {
  const variable = `CLUSTER_TOKEN=${token}`;
  if (process.platform === 'linux') return hasSocket(pid, socket) && textOf(`/proc/${pid}/environ`).split('\0').includes(variable);
  const { localPort, remotePort } = socket;
  const files = await outputOf('lsof', ['-nP', '-a', '-p', `${pid}`, `-iTCP:${remotePort}`, '-Fn']);
  if (!files.split('\n').some((line) => line.includes(`:${remotePort}->`) && line.endsWith(`:${localPort}`))) return false;
  return (await outputOf('ps', ['eww', '-o', 'command=', '-p', `${pid}`])).split(/\s/).includes(variable);
}

function hasSocket(pid: number, socket: Socket): boolean {
  const inode = findInode(tableOfConnections(), socket);
  return inode !== null && findOpen(pid, inode) !== null;
}

/** An open socket of a process, as Linux shows it: the link in /proc, and where it leads. */
export interface OpenSocket {
  readonly link: string;
  readonly target: string;
}

/** Returns the socket with which the process listens on this port of 127.0.0.1; null if it does not. On a busy machine this takes 50 ms. */
export function listeningSocketOf(pid: number, port: number): OpenSocket | null {
  const inode = findListener(rowsOf(tableOfConnections()), endOf('127.0.0.1', port));
  return inode === null ? null : findOpen(pid, inode);
}

export function isStillOpen({ link, target }: OpenSocket): boolean {
  return targetOf(link) === target;
}

function findOpen(pid: number, inode: string): OpenSocket | null {
  const directory = `/proc/${pid}/fd`;
  const target = `socket:[${inode}]`;
  try {
    const name = readdirSync(directory).find((each) => targetOf(`${directory}/${each}`) === target);
    return name === undefined ? null : { link: `${directory}/${name}`, target };
  } catch {
    return null;
  }
}

function tableOfConnections(): string {
  return textOf('/proc/net/tcp') + textOf('/proc/net/tcp6');
}

/**
 * Returns the inode of the other end's socket from the text of /proc/net/tcp and tcp6; null if it is not there. The second field
 * is the address of that end, the third that of this one, then comes the state, and the tenth is the inode (proc_pid_net(5)).
 * Until the process accepts the connection, the inode is 0, and the connection belongs to the listening socket.
 */
export function findInode(
  table: string,
  { localAddress, localPort, remoteAddress, remotePort }: Pick<Socket, 'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'>,
): string | null {
  const [near, far] = [endOf(localAddress, localPort), endOf(remoteAddress, remotePort)];
  const rows = rowsOf(table);
  const accepted = rows.find(([, own, other, state]) => state === ESTABLISHED && own?.endsWith(far) && other?.endsWith(near))?.[9] ?? null;
  return accepted === '0' ? findListener(rows, far) : accepted;
}

function rowsOf(table: string): string[][] {
  return table.split('\n').map((line) => line.trim().split(/\s+/));
}

/** Returns the inode of the socket that listens at this end, or else on this port of all addresses. */
function findListener(rows: readonly (readonly string[])[], end: string): string | null {
  const listening = rows.filter(([, , , state]) => state === LISTENING);
  const everywhere = new RegExp(`^0+${end.slice(end.indexOf(':'))}$`);
  const found = listening.find(([, own]) => own?.endsWith(end)) ?? listening.find(([, own = '']) => everywhere.test(own));
  return found?.[9] ?? null;
}

/** Returns how an address and port end in /proc/net/tcp, and in tcp6, where an IPv4 address has a prefix. Of IPv6 only ::1 is known. */
function endOf(address = '', port = 0): string {
  const hex = (number: number, digits: number) => number.toString(16).toUpperCase().padStart(digits, '0');
  const bytes = address.replace('::ffff:', '').split('.').reverse();
  const host = address === '::1' ? '00000000000000000000000001000000' : bytes.map((byte) => hex(Number(byte), 2)).join('');
  return `${host}:${hex(port, 4)}`;
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** Returns an empty text for a file that was closed meanwhile. */
function targetOf(link: string): string {
  try {
    return readlinkSync(link);
  } catch {
    return '';
  }
}

function outputOf(command: string, args: readonly string[]): Promise<string> {
  // Not execa, which every node would have to contain for this one call on macOS.
  return new Promise((resolve) => execFile(command, args, (_error, stdout) => resolve(stdout)));
}
