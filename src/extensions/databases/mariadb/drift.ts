/** Finds the settings of a MariaDB that kvctl has started, and an administrator has changed. */
import { isDataSetting } from '../../../traits/data-settings.ts';
import { type Settings, settingIn } from '../../../traits/database-settings.ts';
import type { SettingDrift } from '../../../traits/setting-drift.ts';
import type { SettingsReading } from '../engines/engine.ts';
import { externalReplicas } from '../engines/external-replicas.ts';
import type { Connection } from './connection.ts';
import { applierStateOf } from './roles.ts';

const ENABLED = 'rpl_semi_sync_master_enabled';
/** Without it, no commit waits while no replica is connected, although the server reports that it is semi-synchronous. */
const WAITS_ALONE = 'rpl_semi_sync_master_wait_no_slave';
/** Without it, a replica does not count for the quorum. It takes effect when the replica connects. */
const ACKNOWLEDGES = 'rpl_semi_sync_slave_enabled';
const TIMEOUT = 'rpl_semi_sync_master_timeout';
const OF_EVERY_NODE = { sync_binlog: '1', innodb_flush_log_at_trx_commit: '1', [WAITS_ALONE]: 'ON' };

export class SettingsReader {
  readonly #ports: readonly number[];
  readonly #given: Settings | undefined;
  /** The nodes that were last read as asynchronous replicas. A primary reports only how many of its replicas are not. */
  readonly #asynchronous = new Set<number>();

  /**
   * @param ports those of the cluster's servers
   * @param given the settings that the user has given to the cluster
   */
  constructor(ports: readonly number[], given?: Settings) {
    this.#given = given;
    this.#ports = ports;
  }

  /** @param quorum null for a replica */
  async read(node: number, server: Connection, quorum: number | null): Promise<SettingsReading> {
    const drifts = await readVariables(server, quorum, this.#given);
    if (quorum === null) drifts.push(...(await readFilters(server)));
    const status = await server.show(`global status like 'Rpl_semi_sync_%s'`);
    if (quorum === null && status.get('rpl_semi_sync_slave_status') === 'OFF') this.#asynchronous.add(node);
    else this.#asynchronous.delete(node);
    if (!quorum || drifts.some(({ name }) => name === ENABLED)) return { drifts };
    const external = await this.#countExternal(server, Number(status.get('rpl_semi_sync_master_clients')));
    return {
      drifts: [...drifts, ...externalReplicas(external, 'STOP SLAVE')],
      hasStoppedWaiting: status.get('rpl_semi_sync_master_status') === 'OFF',
    };
  }

  /** Returns how many of the primary's semi-synchronous replicas are outside the cluster. */
  async #countExternal(primary: Connection, semiSynchronous: number): Promise<number> {
    const replicas = await primary.query<{ Port: number }>('show slave hosts');
    const members = replicas.map(({ Port }) => this.#ports.indexOf(Port)).filter((node) => node !== -1);
    const acknowledging = members.filter((node) => !this.#asynchronous.has(node));
    return Math.min(replicas.length - members.length, semiSynchronous - acknowledging.length);
  }
}

/** A replica acknowledges a transaction that it filters out, and advances its position. */
export async function readFilters(replica: Connection): Promise<SettingDrift[]> {
  const [status = {}] = await replica.query<Record<string, unknown>>('show slave status');
  return Object.entries(status).flatMap(([column, value]) => {
    const name = column.toLowerCase();
    if (!isDataSetting({ name }) || !value) return [];
    const reset = name.endsWith('_ids') ? `CHANGE MASTER TO ${name.replace('replicate_', '')} = ()` : `SET GLOBAL ${name} = ''`;
    return { name, value: `'${value}'`, expected: "''", missingCopies: 0, restore: `STOP SLAVE; ${reset}; START SLAVE` };
  });
}

async function readVariables(server: Connection, quorum: number | null, given: Settings | undefined): Promise<SettingDrift[]> {
  const wanted: Record<string, string> = { ...OF_EVERY_NODE, [TIMEOUT]: settingIn(given, TIMEOUT) };
  if (quorum !== null) wanted[ENABLED] = quorum === 0 ? 'OFF' : 'ON';
  // kvctl sets it only when it starts the replication.
  else if ((await applierStateOf(server)) !== null) wanted[ACKNOWLEDGES] = 'ON';
  // As a text, a switch is ON or OFF.
  const columns = Object.keys(wanted).map((name) => `concat(@@global.${name}) as ${name}`);
  const [row = {}] = await server.query<Record<string, string>>(`select ${columns.join(', ')}`);
  return Object.entries(wanted).flatMap(([name, expected]) => {
    const value = `${row[name]}`;
    const missingCopies = name === ENABLED || name === WAITS_ALONE ? (quorum ?? 0) : 0;
    return value === expected ? [] : { name, value, expected, missingCopies, restore: restoringStatement(name, expected) };
  });
}

/** Returns null for the setting that `kvctl quorum` restores. */
function restoringStatement(name: string, value: string): string | null {
  if (name === ENABLED) return null;
  const statement = `SET GLOBAL ${name} = ${value}`;
  return name === ACKNOWLEDGES ? `${statement}; STOP SLAVE; START SLAVE` : statement;
}
