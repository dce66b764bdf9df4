/** What the commands say of a cluster of containers, with the real Docker. */

import { containersFixture } from '../../cluster/drivers/compose/containers-fixture.ts';
import { goldenTestsOf } from '../../support/datadriven/golden-tests.ts';
import { belongingsOf } from '../../support/docker.ts';
import { requireDocker } from '../../support/require.ts';

goldenTestsOf('test/cluster/drivers/compose/containers.slow.test.ts', (context) => {
  requireDocker(context);
  return containersFixture(`${process.env['PATH']}`, belongingsOf);
});
