/** What `kvctl doctor` says of measured figures, and of this machine with scripts as its programs. */
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as doctor from '../../src/cluster/doctor.ts';
import { imageNameOf, projectNameOf } from '../../src/cluster/drivers/compose/submission-projects.ts';
import { changeClusterState, writeClusterState } from '../cli/cluster-state.ts';
import { Home } from '../cli/kvctl.ts';
import { expectStory } from '../cli/story.ts';
import { freePorts, occupy } from './sandbox.ts';

const GONE = { pid: process.pid, start_time: 'before' };

const shown = ({ verdict, id, found, advice, value }: doctor.DoctorCheck) => `${verdict} ${id} (${value}): ${found}; ${advice}`;

test('doctor.txt', { timeout: 120_000 }, async () => {
  using home = new Home();
  using original = new Home();
  const port = await freePorts(2);
  await occupy(port + 1);
  const project = projectNameOf(imageNameOf('/course/anna', home.path), home.path);
  const abandoned = project.replace(/.{8}$/, '00000000');
  const program = (name: string, script: string) => writeFileSync(join(home.path, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const events = {
    node: (version: string) => shown(doctor.checkNode(version, '22.12')),
    cores: (all: string, limit = '') =>
      shown(doctor.checkCores(Number(all), limit === '' ? null : { processors: Number(limit), periods: 0, throttled: 0 }, 7)),
    files: (most: string) => shown(doctor.checkOpenFiles(Number(most))),
    disk: (ms: string) => shown(doctor.judgeDisk('/state', Number(ms))),
    timers: (ms: string) => shown(doctor.judgeTimers(Number(ms))),
    ports: (...busy: string[]) => shown(doctor.judgePorts(1, busy.map(Number))),
    program,
    clusters: () => {
      for (const name of ['crashed', 'owned', 'stopped']) writeClusterState(home.path, name, ['n1', 'n2']);
      changeClusterState(home.path, ({ nodes }) => ({ nodes: nodes.map((node) => ({ ...node, ...GONE })) }), 'crashed');
      changeClusterState(home.path, () => ({ owner: GONE }), 'owned');
      writeClusterState(original.path, 'copy', ['n1']);
      cpSync(original.path, home.path, { recursive: true });
      mkdirSync(join(home.path, 'clusters', 'damaged'));
      writeFileSync(join(home.path, 'clusters', 'damaged', 'state.json'), '{');
    },
  };
  const places = { ORIGINAL: original.path, ABANDONED: abandoned, RUNNING: project, PORT: `${port + 1}` };
  await expectStory('test/cluster/plays/doctor.txt', { home, events, places, env: { PATH: home.path } });
  expect(readdirSync(home.path).filter((name) => name.includes('doctor'))).toEqual([]);
});
