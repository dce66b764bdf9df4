/** The fixture of golden/containers, for the stand-in and for the real Docker. */
import { expect } from 'vitest';
import { clusterPaths } from '../../../../src/cluster/state/paths.ts';
import { cliFixture, namesOfNodes } from '../../../cli/fixture.ts';
import type { Fixture } from '../../../support/datadriven/run.ts';
import { freePorts } from '../../sandbox.ts';

/** @param leftOf returns what Docker has of a project */
export async function containersFixture(path: string, leftOf: (project: string) => readonly string[]): Promise<Fixture> {
  const fixture = cliFixture();
  const { project } = clusterPaths('default', fixture.home.path);
  Object.assign(fixture.names, namesOfNodes(await freePorts(2), 2), { $PROJECT: project });
  fixture.env['PATH'] = path;
  return { ...fixture, checkEnd: () => expect(leftOf(project)).toEqual([]) };
}
