/** The messages are those of the released nodes, which send no report of their damage. */
import { expect, test } from 'vitest';
import { damageInOldMessage } from '../../../src/store/api/older-messages.ts';

const FINDING = 'the data of n2 are damaged: a row has changed (data.sqlite)';
const PURGE = 'Remove them with `kvctl restart n2 --purge`, and the other nodes send them again';
const ACCEPT = 'If no other node has them, `kvctl restart n2 --force` goes on with what is left';
const REMOVE = 'Stop the node, remove /data and start it, and the other nodes send them again';

test.each([
  [`${FINDING}. ${PURGE}. ${ACCEPT}`, true],
  [`${FINDING}. ${PURGE}`, false],
  [`${FINDING}. ${REMOVE}`, false],
])('an older node reports damage: %s', (message, isAcceptable) => {
  expect(damageInOldMessage(message)).toEqual({ finding: FINDING, is_acceptable: isAcceptable });
});

test.each([
  `expected data of format 4, got format 5 at data.sqlite: run the kvctl that wrote it. ${PURGE}`,
  'listen EADDRINUSE: address already in use 127.0.0.1:8001',
])('the data are intact: %s', (message) => {
  expect(damageInOldMessage(message)).toBeNull();
});
