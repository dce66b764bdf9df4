/** The main features, as README.md shows them: a cluster is started, written to and read from, measured, and stopped. */
import { expect, test } from 'vitest';
import { freePorts } from '../cluster/sandbox.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { clusterFixture } from './cluster-fixture.ts';
import { benchWith, rowText, watch } from './experiment/watched.ts';
import { succeed } from './here.ts';

goldenTests(import.meta, clusterFixture);

test('no follower receives a write before its delay is over', async () => {
  const home = homeOfTest();
  await succeed(home, 'up', '--followers', '2', '--port', `${await freePorts(3)}`);
  const { result, linesOf } = await watch(home, benchWith('--quorums 1,2 --delay 5-10 --writes 20'.split(' ')));
  for (const row of result.sweeps.flatMap(({ results }) => results))
    expect(rowText(row)).toMatch(/20 of 20 writes, 0 dropped, no reads, 40 acks, 0 missing, 2 sound, 0 wrong, 0 away$/);
  const samples = linesOf<{ startMs: number; endMs: number }>('samples.ndjson');
  expect(samples.map(({ startMs, endMs }) => endMs - startMs >= 5)).toEqual(Array(40).fill(true));
});
