/** golden/http/write-log.txt has the other steps. Real nodes reorder writes only by their delays, which a test must not race. */
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { MemoryStore } from '../../../src/store/node/store/memory.ts';
import { sha256 } from '../../../src/store/node/store/sha256.ts';
import { WriteLog } from '../../../src/store/node/write-log.ts';

test('a follower logs a write as ignored if its store or the same commit has a newer one', async () => {
  const store = new MemoryStore(sha256);
  const lines: object[] = [];
  const log = pino({ level: 'debug', base: null, timestamp: false }, { write: (line: string) => void lines.push(JSON.parse(line)) });
  const writeLog = new WriteLog(store, log);

  for (const seqs of [[2, 3], [1]]) {
    const records = seqs.map((seq) => ({ key: 'a', value: '"secret"', version: { epoch: 1, seq }, quorum: 1, timestampMs: 0 }));
    await store.commit({ records });
    writeLog.received(records, 0);
  }

  expect(lines).toEqual([
    { level: 20, msg: 'ignored as older', key: 'a', version: '1.2', has: '1.3' },
    { level: 20, msg: 'stored', key: 'a', version: '1.3' },
    { level: 20, msg: 'ignored as older', key: 'a', version: '1.1', has: '1.3' },
  ]);
});
