import { test } from 'vitest';
import { parsePeers } from '../../../../src/extensions/programs/options/external-servers.ts';
import { expectValueOrMessage } from '../../../support/any-text.ts';

test('--follower gives servers or a message for any text', () =>
  expectValueOrMessage(parsePeers, ['http://127.0.0.1:1,b=http://127.0.0.1:2']));
