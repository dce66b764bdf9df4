/** The real Docker gives the results that contract.integration.test.ts expects of the stand-in. */
import { goldenTests } from '../datadriven/golden-tests.ts';
import { composeCommand } from '../docker.ts';
import { requireDocker } from '../require.ts';
import { contractFixture } from './contract-fixture.ts';

goldenTests(import.meta, (context) => {
  requireDocker(context);
  return contractFixture(`${process.env['PATH']}`, composeCommand() ?? []);
});
