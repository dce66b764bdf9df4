/**
 * What keeps the data of a cluster: kvctl's own nodes, or a real database, called the engine. traits/traits.ts has the
 * differences.
 */

export const ENGINES = ['postgres', 'redis', 'etcd', 'mariadb'] as const;
export type EngineName = (typeof ENGINES)[number];

export const BUILTIN_STORES = ['sqlite', 'memory'] as const;
export const STORES = [...BUILTIN_STORES, ...ENGINES] as const;
export type StoreName = (typeof STORES)[number];

/** The databases that kvctl can measure where they run already. It cannot start those that are not engines. */
export const MEASURED_DATABASES = [...ENGINES, 'mysql'] as const;
export type DatabaseName = (typeof MEASURED_DATABASES)[number];

/** What can be measured: also `lab`, a program that is neither kvctl nor one of these databases. */
export const MEASURED_STORES = [...BUILTIN_STORES, ...MEASURED_DATABASES, 'lab'] as const;
export type MeasuredStore = (typeof MEASURED_STORES)[number];

export function isEngine(store: string): store is EngineName {
  return ENGINES.some((engine) => engine === store);
}

/** Returns for example `memory` or `sqlite without fsync`. */
export function describeStore({ store, fsync }: { readonly store: string; readonly fsync?: false | undefined }): string {
  return fsync === false ? `${store} without fsync` : store;
}
