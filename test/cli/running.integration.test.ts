/** Commands on a running cluster, whose nodes are in this process. */
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { versionStandIns } from '../support/version-stand-ins.ts';
import { benchCommands } from './bench-commands.ts';
import { cliFixture } from './fixture.ts';
import { nodeCommands } from './node-commands.ts';

goldenTests(import.meta, () => {
  const fixture = cliFixture((cli) => ({ ...nodeCommands(cli), ...benchCommands(cli) }));
  // `kvctl doctor` finds neither Docker nor a real database.
  fixture.env['PATH'] = versionStandIns();
  return fixture;
});
