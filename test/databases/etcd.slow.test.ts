/** What etcd does when its file is full, which comes about by writing one key again and again. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { NodePlan } from '../../src/cluster/spec/node-plan.ts';
import { EtcdEngine } from '../../src/databases/etcd/engine.ts';
import { etcdOptions } from '../../src/databases/etcd/server.ts';
import { freePorts, until } from '../cluster/sandbox.ts';
import { requireEngine } from '../support/require.ts';

const TIMEOUT_MS = 25_000;
const VALUE = JSON.stringify('x'.repeat(900_000));
const directory = mkdtempSync(join(tmpdir(), 'kvctl-etcd-'));

afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Runs a single member, with the options of `kvctl up` and these, as long as `work` takes. */
async function withMember(port: number, more: readonly string[], work: (engine: EtcdEngine) => Promise<void>): Promise<void> {
  const environment = { PORT: `${port}`, PEER_PORT: `${port + 1}`, LINK_PORT: `${port + 1}` };
  const node: NodePlan = { id: 'n1', role: 'leader', port, url: '', data_dir: join(directory, 'data'), log: '', environment };
  const member: ChildProcess = spawn('etcd', [...etcdOptions(node, [node], true), ...more], { stdio: 'ignore' });
  const ended = once(member, 'exit');
  try {
    const engine = new EtcdEngine({ ports: [port], linkPorts: [port + 1], password: 'secret' });
    const isLed = async () => {
      const response = await fetch(`http://127.0.0.1:${port}/v3/maintenance/status`, { method: 'POST', body: '{}' }).catch(() => null);
      return /"leader":"[1-9]/.test((await response?.text()) ?? '');
    };
    await until('the member leads', isLed, TIMEOUT_MS);
    await engine.lead(0);
    await work(engine);
  } finally {
    member.kill('SIGKILL');
    await ended;
  }
}

test('a write that etcd has no room for is refused for certain, and written after a start with more room (failure 171)', async (ctx) => {
  requireEngine(ctx, 'etcd');
  const port = await freePorts(2);
  const write = { key: 'a', value: VALUE, quorum: 0, timeoutMs: TIMEOUT_MS };
  await withMember(port, ['--quota-backend-bytes=4000000'], async (engine) => {
    const writeOften = async () => {
      for (let round = 0; round < 20; round += 1) expect(await engine.write(0, write)).toMatchObject({ failureReason: null });
    };
    await expect(writeOften()).rejects.toThrow('database space exceeded');
  });
  await withMember(port, [], async (engine) => {
    expect(await engine.write(0, write)).toMatchObject({ failureReason: null });
  });
});
