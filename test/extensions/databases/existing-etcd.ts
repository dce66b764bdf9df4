/** An existing etcd of three members, which kvctl did not start. */

import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findProgram } from '../../../src/extensions/databases/engines/programs.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { killAtExit } from '../../support/kill-at-exit.ts';
import { end } from './existing-redis.ts';

/** `ask` asks the first member, unless another one is named. */
export async function startEtcd(settings: readonly string[] = []) {
  const port = await freePorts(6);
  const root = mkdtempSync(join(tmpdir(), 'own-etcd-'));
  const names = ['berlin', 'paris', 'rome'];
  const local = (at: number) => `http://127.0.0.1:${at}`;
  const members = names.map((name, index) => {
    const [client, peer] = [local(port + index), local(port + 3 + index)];
    const args = [
      `--name=${name}`,
      `--data-dir=${join(root, name)}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=${names.map((other, i) => `${other}=${local(port + 3 + i)}`).join(',')}`,
    ];
    const child = spawn(findProgram('etcd'), [...args, ...settings], { stdio: 'ignore' });
    return killAtExit(child);
  });
  const ask = async <T>(path: string, body: object, member = 0): Promise<T> => {
    const answer = await fetch(`${local(port + member)}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
    return (await answer.json()) as T;
  };
  const stop = async () => {
    await Promise.all(members.map((child) => end(child)));
    rmSync(root, { recursive: true, force: true });
  };
  const isLed = async () => {
    const { leader = '0' } = await ask<{ leader?: string }>('maintenance/status', {}).catch(() => ({ leader: '0' }));
    return leader !== '0';
  };
  await until('the members have a leader', isLed).catch((error) => stop().then(() => Promise.reject(error)));
  return { ports: names.map((_, index) => port + index), ask, kill: (member: number) => end(members[member] as ChildProcess), stop };
}
