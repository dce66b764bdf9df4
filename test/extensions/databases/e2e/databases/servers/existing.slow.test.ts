/** A Redis and a MariaDB that kvctl did not start. test/extensions/databases/e2e/databases/existing-*.slow.test.ts interrupts runs on such servers. */

import { goldenTests } from '../../../../../support/datadriven/golden-tests.ts';
import { DATABASE_SERVER } from '../../../../../support/datadriven/masks.ts';
import { existingFixture } from '../../../existing/existing-fixture.ts';
import { serverCommands } from '../../../existing/server-commands.ts';

goldenTests(import.meta, (context) => existingFixture((stage) => serverCommands(stage, context), DATABASE_SERVER));
