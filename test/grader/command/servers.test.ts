/** The options of `kvctl check` that describe running servers. */
import { Command } from 'commander';
import { expect, test } from 'vitest';
import { parsePeers, refuseServerOptions, runningServers, type ServerFlags } from '../../../src/cli/running-servers.ts';
import { describe } from '../../../src/grader/command/check.ts';
import { readMapping } from '../../../src/labs/mapping-file.ts';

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
  expect(parsePeers('http://127.0.0.1:2/base')).toMatchObject({
    message: expect.stringContaining('expected an address like http://127.0.0.1:8000'),
  });
});

test.each<[string, ServerFlags, string]>([
  ['a name twice', { follower: peers('x=127.0.0.1:2,x=127.0.0.1:3') }, 'expected different nodes, got x twice'],
  ['the leader as its own follower', { follower: peers('localhost:1') }, 'expected different nodes, got http://localhost:1 twice'],
  ['a quorum without followers', { quorum: 3 }, 'expected --follower URL, ... beside --quorum 3, got none'],
  ['a quorum above their number', { follower: peers('127.0.0.1:2'), quorum: 9 }, 'expected a --quorum of at most 1'],
  ['a command for no node', { stopCmd: 'stop {node}', startCmd: 'true' }, 'expected {node} in --start-cmd'],
  ['a command that stops what none starts', { stopCmd: 'stop {node}' }, 'expected --stop-cmd and --start-cmd together, got no --start-cmd'],
])('%s is refused', (_, options, message) => {
  expect(() => runningServers(options, LEADER)).toThrow(message);
});

test('what is said of servers needs their leader, and a mapping that can be read', async () => {
  expect(() => refuseServerOptions({ follower: peers('127.0.0.1:1') })).toThrow('expected --leader URL beside --follower, got none');
  await expect(readMapping('none.yaml')).rejects.toThrow(/expected to read --mapping none.yaml, got "no such file/);
});

test('whether the leader has other followers is not known unless it is said', () => {
  const follower = peers('127.0.0.1:2');
  expect([runningServers({ follower }, LEADER).unwatched, runningServers({ follower, otherFollowers: 0 }, LEADER).unwatched]).toEqual([
    null,
    0,
  ]);
});

test('--unwatched, the earlier name of --other-followers, keeps working', () => {
  const command = new Command();
  describe(command);
  expect(command.parse(['--unwatched', '3'], { from: 'user' }).opts()).toMatchObject({ otherFollowers: 3 });
});
