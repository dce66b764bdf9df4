/** Connects to a database that kvctl did not start. Each entry loads the package of its database only when it is called. */
import type { EngineName } from '../../../store/api/store.ts';
import type { Address } from '../address.ts';
import type { ExternalDatabase } from './existing.ts';

const OPENERS: Readonly<Record<EngineName, (address: Address) => Promise<ExternalDatabase>>> = {
  etcd: async (address) => (await import('../etcd/existing.ts')).EtcdDatabase.open(address),
  mariadb: async (address) => (await import('../mariadb/existing/database.ts')).MariadbDatabase.open(address),
  postgres: async (address) => (await import('../postgres/existing.ts')).PostgresDatabase.open(address),
  redis: async (address) => (await import('../redis/existing.ts')).RedisDatabase.open(address),
};

export function openExisting(address: Address): Promise<ExternalDatabase> {
  return OPENERS[address.engine](address);
}
