/** A node that is killed during the migration of its data directory loses nothing. */
import { expect, test } from 'vitest';
import { copyOfSample, readDirectory } from '../../released/data-samples.ts';
import { RealCluster } from '../../support/real-node.ts';

const STEPS = [
  'the old checksums are verified',
  'the new file of rolled-back writes is written',
  'it has replaced the old one',
  'the data file is committed',
  'the hard state is saved',
];

test.for(['9ffc147', 'b76411a'])('the directory of %s is whole after kill -9 at each step', async (sample) => {
  const expected = await readDirectory(await copyOfSample(sample));
  await using cluster = await RealCluster.plan({ followers: 2, store: 'sqlite' });
  const node = cluster.leader;
  for (const [index, step] of STEPS.entries()) {
    const dataDir = await copyOfSample(sample);
    node.start({ DATA_DIR: dataDir, FAILPOINT: `migration:${index + 1}` });
    expect(await node.ended, `${step}\n${node.output}`).toMatchObject({ signal: 'SIGKILL' });
    expect(await readDirectory(dataDir), step).toEqual(expected);
  }
  // There is no further step.
  node.start({ DATA_DIR: await copyOfSample(sample), FAILPOINT: `migration:${STEPS.length + 1}` });
  await node.reaches('has its data', ({ head }) => head === '2.6');
});
