/**
 * The main features, as README.md shows them: a cluster is started, written to and read from, measured, broken, repaired, given another leader, and stopped.
 * Each play continues with the cluster of the one before. The nodes are processes. The commands run in this one, so that `npm run test:mutants` sees what they notice.
 */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { loadState } from '../../src/cluster/state/state-file.ts';
import { findProcess } from '../../src/io/process.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { benchWith, rowText, watch } from './experiment/watched.ts';
import { expectStory, placesOf } from './story.ts';

/** Versions, and how a replica was compared, which depends on how far it was at that moment. */
const varies = /(?<=version |is at |"version": ?"| {2})\d+\.\d+(?="|$|[,:; ])|(?<=^n\d +match +)(digest|rows {2})/gm;

test('a cluster from `up` to `down`, without Docker, and also without its state file (failure 213)', { timeout: 120_000 }, async () => {
  const home = homeOfTest();
  const places = placesOf(await freePorts(3));
  const env = { PATH: process.platform === 'linux' ? home.path : `${process.env['PATH']}` };
  const play = (name: string) => expectStory(`test/cli/plays/${name}.txt`, { home, places, varies, env });

  await play('up');
  const { stateFile } = clusterPaths('default', home.path);
  for (const file of [stateFile, `${stateFile}.copy`]) writeFileSync(file, '{');
  await play('damaged');
  const pids = loadState('default', home.path).nodes.flatMap(({ pid }) => pid ?? []);
  expect(pids).toHaveLength(3);
  await play('data');
  const { result, linesOf } = await watch(home, benchWith('--quorums 1,2 --delay 5-10 --writes 20'.split(' ')));
  const rows = result.sweeps.flatMap(({ results }) => results);
  for (const row of rows)
    expect(rowText(row)).toMatch(/20 of 20 writes, 0 dropped, no reads, 40 acks, 0 missing, 2 sound, 0 wrong, 0 away$/);
  // No follower receives a write before its delay is over.
  const samples = linesOf<{ startMs: number; endMs: number }>('samples.ndjson');
  expect(samples.map(({ startMs, endMs }) => endMs - startMs >= 5)).toEqual(Array(40).fill(true));
  await play('faults');
  await play('down');
  expect(pids.filter((pid) => findProcess(pid) !== null)).toEqual([]);
});
