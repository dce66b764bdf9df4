/** What a quorum promises while it is being changed. plays/majority.txt has a cluster whose followers are cut off. */
import { expect, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { until } from '../../cluster/sandbox.ts';
import { areEqual } from '../../e2e/shown.ts';
import { startHere } from '../../support/nodes-here.ts';

test('every success has the acks of a quorum that was in force, while the quorum flips between 1 and 3 under load (failure 30)', async () => {
  await using cluster = await startHere({ followers: 3, quorum: 2, environment: { DELAY: '0-5' } });
  const [client, { url }] = [new KvClient({ token: cluster.token }), cluster.leader];
  const answers: { required: number; follower_acks: number; startMs: number; endMs: number }[] = [];
  // When each quorum may have been in force: from the call that set it to the answer of the call that replaced it.
  const spans = [{ quorum: 2, fromMs: 0, toMs: Number.POSITIVE_INFINITY }];
  let isFlipping = true;
  const write = async (worker: number) => {
    for (let i = 0; isFlipping; i++) {
      const startMs = performance.now();
      const { required, follower_acks } = await client.put(url, `flip-${(worker + i) % 10}`, `"${worker}-${i}"`);
      answers.push({ required, follower_acks, startMs, endMs: performance.now() });
    }
  };
  const writers = Array.from({ length: 8 }, (_, worker) => write(worker));
  try {
    for (let flip = 0; flip < 20; flip++) {
      const quorum = flip % 2 === 0 ? 1 : 3;
      const fromMs = performance.now();
      expect(await client.setQuorum(url, quorum)).toMatchObject({ write_quorum: quorum });
      (spans.at(-1) as { toMs: number }).toMs = performance.now();
      spans.push({ quorum, fromMs, toMs: Number.POSITIVE_INFINITY });
      const enough = answers.length + 10;
      await until('some more writes are answered', () => answers.length >= enough);
    }
  } finally {
    isFlipping = false;
    await Promise.all(writers);
  }
  const wrong = answers.filter(({ required, follower_acks, startMs, endMs }) => {
    const wasInForce = spans.some(({ quorum, fromMs, toMs }) => quorum === required && fromMs <= endMs && startMs <= toMs);
    return follower_acks < required || !wasInForce;
  });
  expect(wrong).toEqual([]);
  expect(answers.map(({ required }) => required)).toEqual(expect.arrayContaining([1, 3]));
  await areEqual(cluster.nodes);
});
