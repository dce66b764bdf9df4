/** golden/http/write-log.txt has the other steps. Real nodes reorder writes only by their delays, which a test must not race. */
import { pino } from 'pino';
import { expect, test } from 'vitest';
import type { ReplicateRequest } from '../../../src/store/core/message.ts';
import { EMPTY_POSITION } from '../../../src/store/core/record.ts';
import { Replica } from '../../../src/store/core/replica.ts';
import { MemoryStore } from '../../../src/store/node/store/memory.ts';
import { sha256 } from '../../../src/store/node/store/sha256.ts';
import { WriteLog } from '../../../src/store/node/write-log.ts';
import { configOf } from '../../support/node-config.ts';

test('a follower logs a write as ignored if its store or the same commit has a newer one', async () => {
  const config = configOf({ NODE_ID: 'n2', ROLE: 'follower', STORE: 'memory', NODES: 'n1=http://127.0.0.1:1,n2=http://127.0.0.1:2' });
  const identity = { lineage: 'cluster', incarnation: 'disk', start: 1, members: config.members };
  const opening = { epoch: 1, seq: 0 };
  const hard = { ...identity, nodeId: 'n2', promisedEpoch: 1, promisedTo: 'n1', blank: false };
  const position = { ...EMPTY_POSITION, watermark: opening, cursor: opening, movedInEpoch: 1 };
  const store = new MemoryStore(sha256);
  const replica = new Replica({ ...config, ...identity, newLineage: 'unused' }, { hard, position, head: opening }, store);
  const lines: object[] = [];
  const log = pino({ level: 'debug', base: null, timestamp: false }, { write: (line: string) => void lines.push(JSON.parse(line)) });
  const core = new WriteLog(replica, store, log);
  const leader = {
    from: 'n1',
    epoch: 1,
    head: { epoch: 1, seq: 3 },
    committedThrough: opening,
    quorum: { quorum: 1, setAt: opening },
    kMin: 1,
  };

  for (const [order, seqs] of [[2, 3], [1]].entries()) {
    const records = seqs.map((seq) => ({ key: 'a', value: '"secret"', version: { epoch: 1, seq }, quorum: 1, timestampMs: 0 }));
    const message: ReplicateRequest = { t: 'replicate', ...identity, ...leader, order, records, peers: null, page: null, history: null };
    core.step(0, { t: 'request', id: order, message });
    const commit = core.step(0, { t: 'turn' }).find((effect) => effect.t === 'persist') ?? expect.fail('no commit');
    core.step(0, { t: 'persisted', token: commit.token, ...(await store.commit(commit)) });
  }

  expect(lines).toEqual([
    { level: 20, msg: 'ignored as older', key: 'a', version: '1.2', has: '1.3' },
    { level: 20, msg: 'stored', key: 'a', version: '1.3' },
    { level: 20, msg: 'ignored as older', key: 'a', version: '1.1', has: '1.3' },
  ]);
});
