/** The clients with which existing.ts measures: `psql`, `mariadb`, and a bare socket for Redis. They use no code and no driver of kvctl. */
import { spawn } from 'node:child_process';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';

export interface Session {
  write(key: string, value: string): Promise<void>;
  read(key: string): Promise<void>;
  close(): unknown;
}

/** Returns a function that sends requests at once, and waits for one line for each. */
function dialogue(input: Writable, output: Readable): (...requests: string[]) => Promise<void> {
  const lines = createInterface(output)[Symbol.asyncIterator]();
  return async (...requests) => {
    input.write(`${requests.join('\n')}\n`);
    for (const request of requests) {
      const { done, value } = await lines.next();
      if (done || value.startsWith('-')) throw new Error(`${request.slice(0, 60)} failed: ${value}`);
    }
  };
}

export function psql(port: number, password: string): Session {
  const words = ['-XAtq', '-v', 'ON_ERROR_STOP=1', `postgres://postgres@127.0.0.1:${port}/postgres`];
  const child = spawn('psql', words, { env: { ...process.env, PGPASSWORD: password }, stdio: ['pipe', 'pipe', 'inherit'] });
  const ask = dialogue(child.stdin, child.stdout);
  return {
    write: (key, value) => ask(`insert into kv values ('${key}', '${value}') on conflict (k) do update set v = excluded.v returning 1;`),
    read: (key) => ask(`select count(*) from kv where k = '${key}';`),
    close: () => child.kill(),
  };
}

export function mariadb(port: number): Session {
  // With another delimiter, a write and the question after it share a round trip.
  const words = ['--no-defaults', '-nN', '--delimiter=//', '-uroot', '-h127.0.0.1', `-P${port}`, 'app'];
  const child = spawn('mariadb', words, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ask = dialogue(child.stdin, child.stdout);
  return {
    write: (key, value) => ask(`replace into kv values ('${key}', '${value}'); select 1//`),
    read: (key) => ask(`select count(*) from kv where k = '${key}'//`),
    close: () => child.kill(),
  };
}

export function redis(port: number, password: string, afterWrite: readonly string[]): Session {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true });
  const ask = dialogue(socket, socket);
  const login = ask(`AUTH ${password}`);
  return {
    write: (key, value) => login.then(() => ask(`SET ${key} ${value}`, ...afterWrite)),
    read: (key) => login.then(() => ask(`EXISTS ${key}`)),
    close: () => socket.destroy(),
  };
}

export interface Load {
  readonly clients: number;
  /** Requests per second, whatever the responses take; null if each client waits for its response. */
  readonly rate: number | null;
  readonly readShare: number;
  readonly keys: number;
  readonly valueBytes: number;
}

/** Enough for the rates and delays of the benchmark. */
const OPEN_LOOP_SESSIONS = 12;

/** Returns the latencies of `count` writes in ms. Each client has rows of its own. */
export async function timeWrites(
  open: () => Session,
  { clients, rate, readShare, keys, valueBytes }: Load,
  count: number,
): Promise<number[]> {
  const sessions = Array.from({ length: rate === null ? clients : OPEN_LOOP_SESSIONS }, open);
  const value = (): string => `${process.hrtime.bigint()}`.padStart(valueBytes, 'v');
  for (let round = 0; round < 3; round++) await Promise.all(sessions.map((session, client) => session.write(`${client}-0`, value())));
  const times: number[] = [];
  const originMs = performance.now();
  let [requests, writes] = [0, 0];
  const work = async (session: Session, client: number): Promise<void> => {
    while (writes < count) {
      const index = requests++;
      const isRead = Math.floor((index + 1) * readShare) > Math.floor(index * readShare);
      if (!isRead) writes += 1;
      if (rate !== null) await pause(Math.max(0, originMs + (index * 1_000) / rate - performance.now()));
      const [key, startMs] = [`${client}-${index % keys}`, performance.now()];
      await (isRead ? session.read(key) : session.write(key, value()));
      if (!isRead) times.push(performance.now() - startMs);
    }
    session.close();
  };
  await Promise.all(sessions.map(work));
  return times;
}
