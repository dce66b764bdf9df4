import type { EngineName } from '../../store/api/store.ts';
import type { Address } from '../../traits/address.ts';
import type { ExternalDatabase } from './existing/existing.ts';
import type { DatabaseModule } from './module.ts';
import * as modules from './modules.ts';

export const DATABASES: Readonly<Record<EngineName, DatabaseModule>> = modules;

/** Connects to a database that kvctl did not start. */
export function openExisting(address: Address): Promise<ExternalDatabase> {
  return DATABASES[address.engine].open(address);
}
