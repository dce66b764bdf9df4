/** The real Docker gives the results that are expected of the stand-in. */
import { goldenTestsOf } from '../../support/datadriven/golden-tests.ts';
import { composeCommand } from '../../support/docker.ts';
import { contractFixture } from '../../support/docker-stand-in/contract-fixture.ts';
import { requireDocker } from '../../support/require.ts';

goldenTestsOf('test/support/docker-stand-in/contract.integration.test.ts', (context) => {
  requireDocker(context);
  return contractFixture(`${process.env['PATH']}`, composeCommand() ?? []);
});
