/** What the commands say of a cluster whose data Redis keeps. test/extensions/databases/e2e/databases/engines.test.ts has the other databases, and what they do under faults. */
import { cliFixture, namesOfNodes } from '../../../../cli/fixture.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { COMPARED_BY, MEASURED, VERSIONS } from '../../../../support/datadriven/masks.ts';
import { requireEngine } from '../../../../support/require.ts';

goldenTests(import.meta, async (context) => {
  requireEngine(context, 'redis');
  const fixture = cliFixture();
  Object.assign(fixture.names, namesOfNodes(await freePorts(12)));
  return { ...fixture, masks: [...MEASURED, ...VERSIONS, ...COMPARED_BY] };
});
