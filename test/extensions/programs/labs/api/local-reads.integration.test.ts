/** Followers that answer reads by asking the leader are not taken for replicas. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { areAnsweredLate, verifyLocalReads, type WithoutLeader } from '../../../../../src/extensions/programs/labs/api/local-reads.ts';
import { KvctlError } from '../../../../../src/lib/errors.ts';
import { fail } from '../../../../../src/lib/result.ts';
import { runHere } from '../../../../cli/here.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { type Kind, startDelayedStore } from '../delayed-store.ts';
import { USUAL } from '../small-store.ts';

const SOURCES = [{ name: 'app.js', text: "if (url.pathname === '/local_read') show(data);" }];

test.each([
  ['that ask the leader are read as their sources say', { isForwarding: true, delays: 'before' }, SOURCES, '/local_read', false],
  ['that ask the leader, and have no other read, are not read', { isForwarding: true, delays: 'before' }, [], undefined, true],
  ['that respond late show their own data', { delays: 'after' }, SOURCES, undefined, false],
] as const)('followers %s', async (_what, kind, texts, path, asksLeader) => {
  const { servers, withoutLeader, found, signal } = await startDelayedStore(kind);
  const reads = await verifyLocalReads({ ...servers, mapping: USUAL }, withoutLeader, texts, signal);
  expect([...reads.followers.map(({ read }) => read?.path), reads.mapping.followerRead?.path]).toEqual([path, path, path]);
  expect([reads.asksLeader, found.stops]).toEqual([asksLeader, 1]);
});

test('if the leader cannot be stopped, the times decide; if it does not start again, that is the error', async () => {
  const { servers, signal } = await startDelayedStore({ isForwarding: true, delays: 'before' });
  const verify = (withoutLeader: WithoutLeader) => verifyLocalReads({ ...servers, mapping: USUAL }, withoutLeader, SOURCES, signal);
  expect(await verify(async () => fail('it shares its container'))).toMatchObject({ mapping: USUAL, asksLeader: true });
  await expect(verify(() => Promise.reject(new KvctlError('not_ready', 'it has ended')))).rejects.toThrow('it has ended');
});

test('a leader is not stopped if its followers get the writes later', async () => {
  const { servers, withoutLeader, found, signal } = await startDelayedStore({ delays: 'before' });
  const reads = await verifyLocalReads({ ...servers, mapping: USUAL }, withoutLeader, [], signal);
  expect(reads).toEqual({ followers: servers.followers, mapping: USUAL, asksLeader: false });
  expect(found.stops).toBe(0);
});

test.each([
  ['one late response does not make servers without delays seem delayed', 0, 1_000, false],
  ['one late read does not hide delays', 100, -1_000, true],
])('%s', (_what, usualGapMs, oddGapMs, isDelayed) => {
  const gapsMs = [oddGapMs, ...Array<number>(9).fill(usualGapMs)];
  const writes = gapsMs.map((gapMs) => ({ quorum: 1, answerMs: 1_005 + gapMs, arrivals: [{ afterMs: 0, byMs: 1_005 }] }));
  expect(areAnsweredLate(writes)).toBe(isDelayed);
});

const COMMANDS = ['bench', 'parity'] as const;

/** Runs the command on servers of this kind, with a mapping file if its text is given. */
async function runOn(kind: Kind, command: (typeof COMMANDS)[number], mapping?: string) {
  const { servers } = await startDelayedStore(kind);
  using home = new Home();
  const args = [command, '--leader', servers.leader.url, '--follower', servers.followers.map(({ url }) => url).join()];
  if (command === 'bench') args.push('--quorums', '2', '--writes', '20', '--out', join(home.path, 'run'));
  if (mapping !== undefined) {
    const file = join(home.path, 'mapping.yaml');
    writeFileSync(file, mapping);
    args.push('--mapping', file);
  }
  const { exitCode, stdout, stderr } = await runHere(home, args);
  // 5: the machine was too busy for a reliable mean.
  return { exitCode: command === 'bench' && exitCode === 5 ? 0 : exitCode, stdout, text: `${stdout}${stderr}`.replace(/\s+/g, ' ') };
}

test.for(COMMANDS)('%s says that parity was not checked, which makes the command parity inconclusive', async (command) => {
  const { exitCode, stdout, text } = await runOn({ isForwarding: true, delays: 'before' }, command);
  expect(text).toMatch(/not checked.*forward reads to the leader/i);
  expect(stdout).not.toMatch(/matched|are in sync|was read|read at/);
  expect(exitCode).toBe(command === 'parity' ? 5 : 0);
});

test.for(COMMANDS)('%s finds the lost updates of followers that only seem to forward reads', { timeout: 90_000 }, async (command) => {
  const { exitCode, text } = await runOn({ delays: 'after', losesUpdates: true }, command);
  expect(text).not.toMatch(/not checked|forward reads/i);
  expect(exitCode).toBe(3);
});

test.for(COMMANDS)('%s trusts the `followerRead` of a mapping file', async (command) => {
  const { exitCode, text } = await runOn({ delays: 'after' }, command, JSON.stringify({ followerRead: USUAL.read }));
  expect(text).not.toMatch(/not checked|forward reads/i);
  expect(exitCode).toBe(0);
});
