/** How applications reach the servers of a cluster. */

import { isEngine, type StoreName } from '../../../store/api/store.ts';
import { DATABASES } from '../databases.ts';
import type { ApplicationAccess } from './application.ts';

/** Returns how an application connects to this database. Returns null for kvctl's own store and etcd, which it reaches by HTTP. */
export function accessOf(store: StoreName): ApplicationAccess | null {
  return isEngine(store) ? (DATABASES[store].application ?? null) : null;
}

/** Returns the variable of `exec` and `env` with the URL of one node. */
export function nodeVariableName(id: string): string {
  return `${id.toUpperCase()}_DATABASE_URL`;
}
