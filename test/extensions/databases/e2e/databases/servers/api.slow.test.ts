/** The gateway of a database gives the same responses as a node. */
import { describe } from 'vitest';
import { command } from '../../../../../support/datadriven/command.ts';
import { goldenTestsOf } from '../../../../../support/datadriven/golden-tests.ts';
import type { Fixture } from '../../../../../support/datadriven/run.ts';
import { gatewayFixture } from '../../../gateway-fixture.ts';

describe('the gateway of Redis', () => {
  goldenTestsOf('test/extensions/databases/api.integration.test.ts', (context): Fixture => {
    const { commands, startDatabase } = gatewayFixture(context);
    return { commands: { ...commands, cluster: command({ run: () => startDatabase('redis') }) } };
  });
});
