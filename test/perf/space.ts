/** `npm run bench space` measures whether a data file uses the space of deleted values again. */
import { fileGrowth, KEYS_PER_ROUND, ROUNDS } from '../store/node/store/file-growth.ts';

console.log(`size of the data file after ${ROUNDS} rounds of writing and deleting ${KEYS_PER_ROUND} new keys, relative to one round:`);
for (const valueBytes of [500, 1_500, 3_000, 10_000]) {
  const { first, last } = await fileGrowth(valueBytes, null);
  const perTombstone = Math.round((last - first) / ((ROUNDS - 1) * KEYS_PER_ROUND));
  console.log(`  values of ${valueBytes} bytes: ${(last / first).toFixed(2)} (${perTombstone} bytes for each further tombstone)`);
}
