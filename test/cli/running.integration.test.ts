/** Commands on a running cluster, whose nodes are in this process. */
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { benchCommands } from './bench-commands.ts';
import { cliFixture } from './fixture.ts';
import { nodeCommands } from './node-commands.ts';

goldenTests(import.meta, () => {
  const fixture = cliFixture((cli) => ({ ...nodeCommands(cli), ...benchCommands(cli) }));
  // `kvctl doctor` finds neither Docker nor a database.
  fixture.env['PATH'] = fixture.home.path;
  return fixture;
});
