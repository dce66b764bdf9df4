import { expect, onTestFinished, test, vi } from 'vitest';
import { PROJECT_LABEL } from '../../../../../src/cluster/drivers/compose/list-containers.ts';
import { removeProject } from '../../../../../src/extensions/programs/labs/compose/remove-project.ts';
import { DockerStandIn } from '../../../../support/docker-stand-in.ts';

test('the removal of what a grading has left says whether something is still there', async () => {
  await using docker = await DockerStandIn.start();
  vi.stubEnv('PATH', docker.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  docker.engine.createVolume('check_n1', { [PROJECT_LABEL]: 'check' });
  docker.intercept = ({ command }) => (command.startsWith('volume rm') ? { fails: false, output: 'check_n1' } : undefined);
  expect(await removeProject('check')).toBe(false);
  docker.intercept = () => undefined;
  expect(await removeProject('check')).toBe(true);
});
