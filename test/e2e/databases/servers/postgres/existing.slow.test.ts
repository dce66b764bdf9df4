/** A PostgreSQL that kvctl did not start. test/e2e/databases/existing-*.slow.test.ts interrupts runs on such servers. */

import { existingFixture } from '../../../../databases/existing-fixture.ts';
import { serverCommands } from '../../../../databases/server-commands.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { DATABASE_SERVER } from '../../../../support/datadriven/masks.ts';

goldenTests(import.meta, (context) => existingFixture((stage) => serverCommands(stage, context), DATABASE_SERVER));
