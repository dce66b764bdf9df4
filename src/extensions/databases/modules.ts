/** The code of each database, by its name in `ENGINES`. The type checker finds a missing one (databases.ts). */
// biome-ignore-all lint/performance/noBarrelFile: a list with one line per database, all of which are used
export { etcd } from './etcd/module.ts';
export { mariadb } from './mariadb/module.ts';
export { postgres } from './postgres/module.ts';
export { redis } from './redis/module.ts';
