/** The reason why a server is unreachable, found by the sockets of its container. */
import { expect, test } from 'vitest';
import { closedBetween, listeningText, listensAnywhere } from '../../../../../src/extensions/programs/labs/submission/listening.ts';

const TABLE =
  '  sl  local_address rem_address   st tx_queue rx_queue\n   0: 0B00007F:A1B2 00000000:0000 0A 00000000:00000000 00:00000000\n';
const socket = (address: string, state = '0A') => `   1: ${address} 00000000:0000 ${state} 00000000:00000000 00:00000000\n`;

test.each([
  ['another port', socket('00000000:1F90'), ': it listens on 8080, which the Compose file does not name'],
  ['another port of IPv6', socket(`${'0'.repeat(32)}:1F90`), ': it listens on 8080, which the Compose file does not name'],
  [
    'its own container alone',
    socket('0100007F:1F40'),
    ': it listens on 127.0.0.1:8000, which only its own container can reach. Make it listen on 0.0.0.0',
  ],
  ['a connection, and nothing else', socket('020012AC:1F40', '01'), ': it listens on no port'],
  ['the right port, and says nothing', socket('00000000:1F40'), ''],
])('a program that listens on %s', (_what, sockets, text) => {
  expect(listeningText(TABLE + sockets, [8000])).toBe(text);
});

test('a program may still be starting as long as it listens nowhere', () => {
  const tables = [TABLE, TABLE + socket('020012AC:1F40', '01'), TABLE + socket('0100007F:1F40'), TABLE + socket('00000000:1F90')];
  expect(tables.map(listensAnywhere)).toEqual([false, false, true, true]);
});

test('only closed connections between the leader (0A) and a port of a follower (0B) are counted, on the side that closed them', () => {
  const tableOf = (...rows: string[]) => rows.map((row) => `   1: ${row} 00000000:00000000\n`).join('');
  const leader = tableOf('0A:9001 0B:1F40 06', '0A:9002 0B:1F40 06', '0A:9003 0B:1F40 01', '0A:1F40 0C:9000 06');
  const follower = tableOf('0B:1F40 0A:9004 06', '0B:1F40 0A:9003 01', '0B:1F40 0C:9005 06', '0B:9006 0A:1F40 06');
  expect([closedBetween(leader, [], [8000]), closedBetween(leader, [follower], [8000])]).toEqual([2, 3]);
});
