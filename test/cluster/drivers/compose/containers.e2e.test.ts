/** The golden tests of containers.slow.test.ts, with the real Docker. */
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { belongingsOf } from '../../../support/docker.ts';
import { requireDocker } from '../../../support/require.ts';
import { containersFixture } from './containers-fixture.ts';

goldenTests(import.meta, (context) => {
  requireDocker(context);
  return containersFixture(`${process.env['PATH']}`, belongingsOf);
});
