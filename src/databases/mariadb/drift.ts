/** Finds the settings of a MariaDB that kvctl has started, and an administrator has changed. */
import type { SettingDrift, SettingsReading } from '../engine.ts';
import { externalReplicas } from '../external-replicas.ts';
import type { Connection } from './connection.ts';

const ENABLED = 'rpl_semi_sync_master_enabled';
/** Without it, no commit waits while no replica is connected, although the server reports that it is semi-synchronous. */
const WAITS_ALONE = 'rpl_semi_sync_master_wait_no_slave';
const OF_EVERY_NODE = { sync_binlog: '1', innodb_flush_log_at_trx_commit: '1', rpl_semi_sync_master_timeout: '10000', [WAITS_ALONE]: 'ON' };

/**
 * @param quorum null for a replica
 * @param ports those of the cluster's servers
 */
export async function readSettings(server: Connection, quorum: number | null, ports: readonly number[]): Promise<SettingsReading> {
  const drifts = await readVariables(server, quorum);
  if (!quorum || drifts.some(({ name }) => name === ENABLED)) return { drifts };
  const status = await server.show(`global status like 'Rpl_semi_sync_master_%s'`);
  const replicas = await server.query<{ Port: number }>('show slave hosts');
  const members = replicas.filter(({ Port }) => ports.includes(Port)).length;
  // An asynchronous replica is not among the clients, and acknowledges nothing.
  const external = Math.min(replicas.length, Number(status.get('rpl_semi_sync_master_clients'))) - members;
  return {
    drifts: [...drifts, ...externalReplicas(external, 'STOP SLAVE')],
    hasStoppedWaiting: status.get('rpl_semi_sync_master_status') === 'OFF',
  };
}

async function readVariables(server: Connection, quorum: number | null): Promise<SettingDrift[]> {
  const wanted: Record<string, string> = { ...OF_EVERY_NODE };
  if (quorum !== null) wanted[ENABLED] = quorum === 0 ? 'OFF' : 'ON';
  // As a text, a switch is ON or OFF.
  const columns = Object.keys(wanted).map((name) => `concat(@@global.${name}) as ${name}`);
  const [row = {}] = await server.query<Record<string, string>>(`select ${columns.join(', ')}`);
  return Object.entries(wanted).flatMap(([name, expected]) => {
    const value = `${row[name]}`;
    const missingCopies = name === ENABLED || name === WAITS_ALONE ? (quorum ?? 0) : 0;
    const restore = name === ENABLED ? null : `SET GLOBAL ${name} = ${expected}`;
    return value === expected ? [] : { name, value, expected, missingCopies, restore };
  });
}
