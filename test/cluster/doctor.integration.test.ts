/** What `kvctl doctor` says of measured figures, and of this machine. */
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import * as doctor from '../../src/cluster/doctor.ts';
import { changeClusterState, writeClusterState } from '../cli/cluster-state.ts';
import { cliFixture } from '../cli/fixture.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { command, number, text } from '../support/datadriven/command.ts';
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { DockerStandIn } from '../support/docker-stand-in.ts';
import { versionStandIns } from '../support/version-stand-ins.ts';
import { freePorts, occupy } from './sandbox.ts';

const GONE = { pid: process.pid, start_time: 'before' };

const shown = ({ verdict, id, found, advice, value }: doctor.DoctorCheck) => ({
  status: `${verdict}, value ${value}`,
  text: [`${id}: ${found}`, advice ?? ''].join('\n'),
});

const JUDGES = {
  'judge-node': command({ args: { version: text }, run: ({ version }) => shown(doctor.checkNode(version, '22.12')) }),
  'judge-cores': command({
    args: { cores: number },
    options: { limit: number.optional() },
    run: ({ cores, limit }) =>
      shown(doctor.checkCores(cores, limit === undefined ? null : { processors: limit, periods: 0, throttled: 0 }, 7)),
  }),
  'judge-files': command({ args: { limit: text }, run: ({ limit }) => shown(doctor.checkOpenFiles(Number(limit))) }),
  'judge-disk': command({ args: { ms: number }, run: ({ ms }) => shown(doctor.judgeDisk('/state', ms)) }),
  'judge-timers': command({ args: { ms: number }, run: ({ ms }) => shown(doctor.judgeTimers(ms)) }),
  'judge-ports': command({ rest: 'BUSY', run: ({ rest }) => shown(doctor.judgePorts(1, rest.map(Number))) }),
};

goldenTests(import.meta, async () => {
  const original = homeOfTest();
  const port = await freePorts(1);
  await occupy(port);
  const docker = await DockerStandIn.start();
  onTestFinished(() => docker[Symbol.asyncDispose]());
  const fixture = cliFixture(({ home }) => ({
    ...JUDGES,
    'compose-fails': command({
      body: 'required',
      run: ({ body }) => {
        docker.intercept = (call) => (call.command.startsWith('compose ps') ? { fails: true, output: body } : undefined);
      },
    }),
    'left-over-clusters': command({
      run: () => {
        for (const name of ['crashed', 'owned', 'stopped']) writeClusterState(home.path, name, ['n1', 'n2']);
        changeClusterState(home.path, ({ nodes }) => ({ nodes: nodes.map((node) => ({ ...node, ...GONE })) }), 'crashed');
        changeClusterState(home.path, () => ({ owner: GONE }), 'owned');
        writeClusterState(original.path, 'copy', ['n1']);
        cpSync(original.path, home.path, { recursive: true });
        mkdirSync(join(home.path, 'clusters', 'damaged'));
        writeFileSync(join(home.path, 'clusters', 'damaged', 'state.json'), '{');
      },
    }),
  }));
  const { home, names, env } = fixture;
  Object.assign(names, { $ORIGINAL: original.path, $PORT: `${port}` });
  env['PATH'] = `${home.path}:${versionStandIns()}:${docker.path}`;
  const checkEnd = () => expect(readdirSync(home.path).filter((name) => name.includes('doctor'))).toEqual([]);
  return { ...fixture, checkEnd };
});
