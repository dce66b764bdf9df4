/** Finds the settings of a Redis that kvctl has started, and an administrator has changed. */

import { READ_ONLY } from '../../../traits/data-settings.ts';
import type { SettingDrift } from '../../../traits/setting-drift.ts';
import { externalReplicas } from '../engines/external-replicas.ts';
import { type Client, infoOf } from './client.ts';

export const DURABILITY: Readonly<Record<string, string>> = { appendonly: 'yes', appendfsync: 'everysec' };

export const OF_REPLICA: Readonly<Record<string, string>> = { [READ_ONLY]: 'yes' };

export async function readDrifts(client: Client, wanted: Readonly<Record<string, string>>): Promise<SettingDrift[]> {
  const cells = await client.sendCommand<string[]>(['CONFIG', 'GET', ...Object.keys(wanted)]);
  return Object.entries(wanted).flatMap(([name, expected]) => {
    const value = cells[cells.indexOf(name) + 1] ?? '';
    return value === expected ? [] : { name, value, expected, missingCopies: 0, restore: `CONFIG SET ${name} ${expected}` };
  });
}

/**
 * WAIT counts every replica, but a promotion finds only those of the cluster.
 * @param ports those of the cluster's servers
 */
export async function readExternalReplicas(primary: Client, ports: readonly number[]): Promise<SettingDrift[]> {
  const fields = [...((await infoOf(primary, 'replication'))?.values() ?? [])];
  const online = fields.flatMap((field) => /^ip=[^,]*,port=(\d+),state=online,/.exec(field)?.[1] ?? []);
  return externalReplicas(online.filter((port) => !ports.includes(Number(port))).length, 'REPLICAOF NO ONE');
}
