import { expect, onTestFinished, test } from 'vitest';
import { BulkWriter } from '../../../src/store/client/bulk-writer.ts';
import { TOKEN } from '../../support/real-node.ts';
import { scriptedPeer } from './scripted-peer.ts';

test('writes that wait for a connection fail with the first one that cannot be opened', async () => {
  const peer = await scriptedPeer((_request, response) => response.destroy());
  onTestFinished(() => peer.close());
  const writer = new BulkWriter(peer.url, { token: TOKEN, nodes: [{ id: 'n1', url: peer.url }] }, {});
  onTestFinished(() => writer.close());
  const outcomes = await Promise.allSettled(Array.from({ length: 100 }, (_, index) => writer.put(`key${index}`, '1')));
  expect(outcomes.map(({ status }) => status)).toEqual(Array(100).fill('rejected'));
  expect(peer.seen).toHaveLength(16);
});
