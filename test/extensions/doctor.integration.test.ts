import { onTestFinished } from 'vitest';
import { imageNameOf, projectNameOf } from '../../src/extensions/programs/labs/compose/submission-projects.ts';
import { cliFixture } from '../cli/fixture.ts';
import { command } from '../support/datadriven/command.ts';
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { PROJECT_LABEL } from '../support/docker-stand-in/engine.ts';
import { DockerStandIn } from '../support/docker-stand-in.ts';
import { versionStandIns } from '../support/version-stand-ins.ts';

goldenTests(import.meta, async () => {
  const docker = await DockerStandIn.start();
  onTestFinished(() => docker[Symbol.asyncDispose]());
  const fixture = cliFixture(({ home, names }) => ({
    'left-over-gradings': command({
      run: () => {
        const running = projectNameOf(imageNameOf('/course/anna', home.path), home.path);
        const abandoned = running.replace(/.{8}$/, '00000000');
        names['$ABANDONED'] = abandoned;
        for (const project of [running, abandoned]) docker.engine.createVolume(`${project}_data`, { [PROJECT_LABEL]: project });
      },
    }),
  }));
  fixture.env['PATH'] = `${fixture.home.path}:${versionStandIns()}:${docker.path}`;
  return fixture;
});
