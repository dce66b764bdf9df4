/** The record of each database that kvctl can start and measure, by its name in `ENGINES`. The type checker finds a missing one (traits.ts). */
// biome-ignore-all lint/performance/noBarrelFile: a list with one line per database, all of which are used
export { etcd } from './descriptors/etcd.ts';
export { mariadb } from './descriptors/mariadb.ts';
export { postgres } from './descriptors/postgres.ts';
export { redis } from './descriptors/redis.ts';
