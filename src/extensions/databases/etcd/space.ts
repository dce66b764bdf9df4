/**
 * Makes a full etcd writable again. When the file of one member reaches its quota, an alarm blocks the writes of all members, even
 * after a restart. Deleting keys does not shrink a file: that takes a compaction, and then a defragmentation of each member.
 */
import { retryUntilSuccess } from '../../../io/wait.ts';
import type { Ms } from '../../../lib/units.ts';
import { tryWithin } from '../engines/try-within.ts';
import { type EtcdClient, PROBE } from './client.ts';

/** How long to wait for a member that may still be starting. */
const START_MS: Ms = 10_000;
const POLL_MS: Ms = 100;

/** Takes the response of `maintenance/status`. */
export function hasSpaceAlarm({ errors = [] }: { readonly errors?: readonly string[] }): boolean {
  return errors.some((error) => error.includes('NOSPACE'));
}

export function isSpaceError({ message }: Error): boolean {
  return message.includes('space exceeded');
}

/** If there is an alarm, discards the old versions of all keys. The alarm ends only if every running member reports free space. */
export async function reclaimSpace(asked: EtcdClient, members: readonly EtcdClient[]): Promise<void> {
  const { alarms = [] } = await asked.call<{ alarms?: object[] }>('maintenance/alarm', { action: 'GET', alarm: 'NOSPACE' });
  if (alarms.length === 0) return;
  const { header } = await asked.call<{ header: { revision: string } }>('kv/range', PROBE);
  const areRunning = await Promise.all(members.map(isRunning));
  const running = members.filter((_, index) => areRunning[index]);
  // One at a time, because each makes a copy of its data on the same disk. After a failure the cluster must still open, for deletes.
  for (const member of running) await shrink(member, header.revision).catch(() => undefined);
  if ((await Promise.all(running.map(hasSpace))).includes(false)) return;
  for (const alarm of alarms) await asked.call('maintenance/alarm', { action: 'DEACTIVATE', ...alarm });
}

async function isRunning(member: EtcdClient): Promise<boolean> {
  const response = retryUntilSuccess(() => member.call('kv/range', PROBE), { withinMs: START_MS, everyMs: POLL_MS });
  return (await tryWithin(START_MS, response)) !== null;
}

async function shrink(member: EtcdClient, revision: string): Promise<void> {
  // One request compacts all members. A repeated one fails, but only after this member has finished.
  await member.call('kv/compaction', { revision, physical: true }).catch((error: Error) => {
    if (!error.message.includes('has been compacted')) throw error;
  });
  await member.call('maintenance/defragment');
}

async function hasSpace(member: EtcdClient): Promise<boolean> {
  const metrics = await member.metrics();
  const quota = metrics.get('etcd_server_quota_backend_bytes');
  const used = metrics.get('etcd_mvcc_db_total_size_in_bytes');
  return quota !== undefined && used !== undefined && used < quota;
}
