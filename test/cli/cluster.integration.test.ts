/**
 * The main features, as README.md shows them: a cluster is started, written to and read from, measured, broken, repaired, given another leader, and stopped.
 * The nodes are processes. The commands run in this one, so that `npm run test:mutants` sees what they notice.
 */
import { expect, test } from 'vitest';
import { listNames, loadState } from '../../src/cluster/state/state-file.ts';
import { findProcess } from '../../src/io/process.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { has } from '../support/capabilities.ts';
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { COMPARED_BY, MEASURED, VERSIONS } from '../support/datadriven/masks.ts';
import { benchWith, rowText, watch } from './experiment/watched.ts';
import { cliFixture, namesOfNodes } from './fixture.ts';
import { succeed } from './here.ts';

goldenTests(import.meta, async () => {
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
});

test('no follower receives a write before its delay is over', async () => {
  const home = homeOfTest();
  await succeed(home, 'up', '--followers', '2', '--port', `${await freePorts(3)}`);
  const { result, linesOf } = await watch(home, benchWith('--quorums 1,2 --delay 5-10 --writes 20'.split(' ')));
  for (const row of result.sweeps.flatMap(({ results }) => results))
    expect(rowText(row)).toMatch(/20 of 20 writes, 0 dropped, no reads, 40 acks, 0 missing, 2 sound, 0 wrong, 0 away$/);
  const samples = linesOf<{ startMs: number; endMs: number }>('samples.ndjson');
  expect(samples.map(({ startMs, endMs }) => endMs - startMs >= 5)).toEqual(Array(40).fill(true));
});
