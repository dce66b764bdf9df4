/** Finds the processes of TCP sockets: /proc/net/tcp lists the sockets by inode, and a process has the inode among its open files. */
import { readText } from '../read-text.ts';
import { allPids, findOpenFile, isStillOpen, type OpenFile } from './linux-open-files.ts';
import type { PortOwner } from './types.ts';

const LISTENING = '0A';
/** How 127.0.0.1 ends in /proc/net/tcp, and in tcp6, where it has a prefix. */
const LOOPBACK = '0100007F';

export function portOwner(port: number): PortOwner | null {
  const rows = rowsOf(tableOfConnections()).filter(([, own, , state]) => state === LISTENING && own?.endsWith(`:${hex(port, 4)}`));
  if (rows.length === 0) return null;
  const sockets = rows.map((row) => `socket:[${row[9]}]`);
  const pid = allPids().find((candidate) => findOpenFile(candidate, (target) => sockets.includes(target)) !== null);
  if (pid === undefined) return null;
  const command = readText(`/proc/${pid}/cmdline`).split('\0').join(' ').trim() || readText(`/proc/${pid}/comm`).trim();
  return { pid, command: command.slice(0, 100) };
}

/** By process and port, because a search takes 50 ms on a busy machine. As long as the socket is open, no other program can have the port. */
const listeners = new Map<string, OpenFile>();

export function mayListen(pid: number, port: number): boolean {
  const key = `${pid} ${port}`;
  const known = listeners.get(key);
  if (known !== undefined && isStillOpen(known)) return true;
  // When a server is killed, each connection that was being opened asks about it. So many searches would block the caller for seconds.
  if (findOpenFile(pid, (target) => target.startsWith('socket:')) === null) return false;
  const found = findSocket(pid, findListener(rowsOf(tableOfConnections()), `${LOOPBACK}:${hex(port, 4)}`));
  if (found !== null) listeners.set(key, found);
  return found !== null;
}

function findSocket(pid: number, inode: string | null): OpenFile | null {
  return inode === null ? null : findOpenFile(pid, (target) => target === `socket:[${inode}]`);
}

function tableOfConnections(): string {
  return readText('/proc/net/tcp') + readText('/proc/net/tcp6');
}

/** Returns the fields of each socket: the second is its address, the fourth its state, and the tenth its inode (proc_pid_net(5)). */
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

function hex(number: number, digits: number): string {
  return number.toString(16).toUpperCase().padStart(digits, '0');
}
