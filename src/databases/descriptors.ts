/** The record of each database that kvctl can start and measure, by its name in `ENGINES`. The type checker finds a missing one (traits.ts). */
// biome-ignore-all lint/performance/noBarrelFile: a list with one line per database, all of which are used
export { etcd } from './etcd/descriptor.ts';
export { mariadb } from './mariadb/descriptor.ts';
export { postgres } from './postgres/descriptor.ts';
export { redis } from './redis/descriptor.ts';
