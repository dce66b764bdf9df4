/** The words for a database that has used up its space quota. The gateway and `kvctl status` share them. */
import { suggest } from '../lib/suggested-command.ts';

export const FULL = 'the database is full (its space quota is used up)';

/** The gateway frees the space when it starts (etcd/space.ts). With gigabytes of data, that outlasts the default timeout of `up`. */
export function adviceWhenFull(clusterOption?: string): string {
  const [del, down, up] = ['del KEY', 'down', 'up --wait-timeout 1h'].map((words) => suggest(words, clusterOption));
  return `delete keys with ${del}; then ${down} and ${up} free the space of deleted keys and old versions`;
}
