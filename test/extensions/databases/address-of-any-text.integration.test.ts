import { test } from 'vitest';
import { parseAddress } from '../../../src/extensions/databases/address.ts';
import { expectValueOrMessage } from '../../support/any-text.ts';

test('--database gives an address or a message for any text', () =>
  expectValueOrMessage(parseAddress, ['postgres://bench@127.0.0.1:5432/test', 'redis://127.0.0.1']));
