/** Loads on etcd by gRPC, as its own clients send them, with `h2load`. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { numberIn } from '../../../perf/wrk.ts';
import type { Database } from './databases.ts';

interface EtcdResponse {
  readonly token?: string;
  readonly header?: { readonly revision?: string };
}

interface GrpcResult {
  readonly requests: number;
  readonly perSecond: number;
  /** The size of all bodies. An error of gRPC has the status 200, too, but no body. */
  readonly bytes: number;
}

/**
 * Turns off the authentication, and returns a function that calls etcd's JSON API. The other systems check a password once for each
 * connection, but etcd would check a token with each request.
 */
export async function openEtcd({ port, password }: Database): Promise<(path: string, body: object) => Promise<EtcdResponse>> {
  const call = async (path: string, body: object, headers: Record<string, string> = {}): Promise<EtcdResponse> => {
    const response = await fetch(`http://127.0.0.1:${port}/v3/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`expected etcd to do ${path}, but it answered ${await response.text()}`);
    return (await response.json()) as EtcdResponse;
  };
  const { token = '' } = await call('auth/authenticate', { name: 'root', password });
  await call('auth/disable', {}, { authorization: token });
  return call;
}

/** Returns a field of a Protocol Buffers message. The text must be so short that its length has one byte. */
export function textField(number: number, text: string): number[] {
  return [(number << 3) | 2, text.length, ...Buffer.from(text)];
}

export function trueField(number: number): number[] {
  return [number << 3, 1];
}

/** Returns a load that sends the same message again and again, one at a time on each connection. */
export function grpcLoad(directory: string, url: string, message: readonly number[]) {
  const file = join(mkdtempSync(join(directory, 'grpc-')), 'message');
  writeFileSync(file, Buffer.from([0, 0, 0, 0, message.length, ...message]));
  return async (connections: number, seconds: number): Promise<GrpcResult> => {
    const options = ['-t1', '-m1', `-c${connections}`, `-D${seconds}`, `--data=${file}`];
    const { stdout } = await execa('h2load', [...options, '--header=content-type: application/grpc', '--header=te: trailers', url]);
    const [line, total, succeeded] = /^requests: (\d+) total,.* (\d+) succeeded,.*/m.exec(stdout) ?? [];
    if (total === undefined || total !== succeeded)
      throw new Error(`expected only successful requests, but h2load says: ${line ?? stdout}`);
    const perSecond = numberIn(stdout, /^finished in .*, ([\d.]+) req\/s/m);
    return { requests: Number(succeeded), perSecond, bytes: numberIn(stdout, /^traffic: .*\((\d+)\) data$/m) };
  };
}
