/** What `kvctl check` prints of right servers: a node of kvctl with the API of an assignment, and two followers. */

import { expect, onTestFinished } from 'vitest';
import { cliFixture } from '../../../../cli/fixture.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { startHere } from '../../../../support/nodes-here.ts';

goldenTests(import.meta, async () => {
  const fixture = cliFixture();
  const cluster = await startHere({ followers: 2, quorum: 1, environment: { DIALECT: 'lab-2', CLUSTER_TOKEN: '' } });
  onTestFinished(async () => cluster[Symbol.asyncDispose]());
  for (const { id, url } of cluster.nodes) fixture.names[`http://${id}`] = url;
  return { ...fixture, checkOutput: (output) => expect(output.text, 'correct servers fail no check').not.toMatch(/^fail /m) };
});
