/** The fixture of the golden tests whose nodes are processes. The commands run in this one, so that `npm run test:mutants` sees what they notice. */
import { expect } from 'vitest';
import { listNames, loadState } from '../../src/cluster/state/state-file.ts';
import { findProcess } from '../../src/io/process.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { has } from '../support/capabilities.ts';
import { COMPARED_BY, MEASURED, VERSIONS } from '../support/datadriven/masks.ts';
import type { Fixture } from '../support/datadriven/run.ts';
import { cliFixture, namesOfNodes } from './fixture.ts';
import { succeed } from './here.ts';

export async function clusterFixture(): Promise<Fixture> {
  const fixture = cliFixture();
  const { home, names, env } = fixture;
  Object.assign(names, namesOfNodes(await freePorts(3)));
  // Local clusters need neither Docker nor any other program.
  if (has('/proc')) env['PATH'] = home.path;
  const pids = new Set<number>();
  return {
    ...fixture,
    masks: [...MEASURED, ...VERSIONS, ...COMPARED_BY],
    checkOutput: ({ status }, [, name]) => {
      if (status !== null || (name !== 'up' && name !== 'restart') || listNames(home.path).length === 0) return;
      for (const { pid } of loadState('default', home.path).nodes) if (pid !== null) pids.add(pid);
    },
    checkEnd: async () => {
      for (const name of listNames(home.path)) await succeed(home, 'down', '-n', name);
      expect(
        [...pids].filter((pid) => findProcess(pid) !== null),
        '`down` leaves no process',
      ).toEqual([]);
    },
  };
}
