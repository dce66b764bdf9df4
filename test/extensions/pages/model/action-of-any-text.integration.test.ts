import { test } from 'vitest';
import { parseAction } from '../../../../src/extensions/pages/model/action-text.ts';
import { expectValueOrMessage } from '../../../support/any-text.ts';

test('any text gives an action of the playground, or a message', () => expectValueOrMessage(parseAction, ['kill n2', 'quorum 2']));
