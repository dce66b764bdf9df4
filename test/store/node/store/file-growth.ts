/** Measures how a data file grows when it is used as a queue. */
import { hash } from 'node:crypto';
import { mkdtempDisposableSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openSqliteStore } from '../../../../src/store/node/store/sqlite.ts';
import { DATA_FILE } from '../../../../src/store/node/store/sqlite-format.ts';

export const ROUNDS = 10;
export const KEYS_PER_ROUND = 400;

/**
 * Returns the size of the file in bytes, after the first and the last round. A round writes new keys of 36 bytes, and then replaces them.
 * @param replacements the later values of each key; null deletes it
 */
export async function fileGrowth(
  valueBytes: number,
  ...replacements: readonly (string | null)[]
): Promise<{ first: number; last: number }> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'kvctl-growth-'));
  let seq = 0;
  const runRound = async (round: number): Promise<number> => {
    const store = await openSqliteStore({ dataDir: directory.path, hasWriterThread: false });
    const keys = Array.from({ length: KEYS_PER_ROUND }, (_, index) => hash('sha256', `${round} ${index}`).slice(0, 36));
    for (const value of [JSON.stringify('x'.repeat(valueBytes)), ...replacements]) {
      const records = keys.map((key) => ({ key, value, version: { epoch: 1, seq: ++seq }, quorum: 1, timestampMs: Date.now() }));
      await store.commit({ records });
    }
    await store.close();
    return statSync(join(directory.path, DATA_FILE)).size;
  };
  const first = await runRound(1);
  for (let round = 2; round < ROUNDS; round++) await runRound(round);
  return { first, last: await runRound(ROUNDS) };
}
