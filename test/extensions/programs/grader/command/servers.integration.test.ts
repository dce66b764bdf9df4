/** The options of `kvctl check` that describe running servers. */

import { expect, test } from 'vitest';
import { parsePeers, runningServers } from '../../../../../src/extensions/programs/options/external-servers.ts';
import { cliFixture } from '../../../../cli/fixture.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { placesOfStores } from '../../labs/small-store.ts';

const LEADER = { url: 'http://127.0.0.1:1', token: null, nodeUrls: new Map() };
const peers = (text: string) => {
  const parsed = parsePeers(text);
  if (!parsed.ok) throw new Error(parsed.message);
  return parsed.value;
};

test('followers are given as addresses, with names if one likes', () => {
  expect(peers('http://127.0.0.1:2, n3=127.0.0.1:3, 8001,n5=:8002,kv.example')).toEqual([
    { name: '127.0.0.1:2', url: 'http://127.0.0.1:2' },
    { name: 'n3', url: 'http://127.0.0.1:3' },
    { name: '127.0.0.1:8001', url: 'http://127.0.0.1:8001' },
    { name: 'n5', url: 'http://127.0.0.1:8002' },
    { name: 'kv.example', url: 'http://kv.example' },
  ]);
});

goldenTests(import.meta, async () => {
  const fixture = cliFixture();
  Object.assign(fixture.names, await placesOfStores());
  return fixture;
});

test('whether the leader has other followers is not known unless it is said', () => {
  const follower = peers('127.0.0.1:2');
  expect([
    runningServers({ follower }, LEADER).otherFollowerCount,
    runningServers({ follower, otherFollowers: 0 }, LEADER).otherFollowerCount,
  ]).toEqual([null, 0]);
});
