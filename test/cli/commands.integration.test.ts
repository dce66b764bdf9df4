/** Commands that need no running cluster: wrong command lines, histories, saved runs and plans. */
import { cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { z } from 'zod';
import { packageRoot } from '#entry';
import { judgeRow } from '../../src/bench/analysis/rows/row-reliability.ts';
import { thisProcess } from '../../src/io/process.ts';
import { withCluster } from '../bench/report/bench-fixture.ts';
import { makeBenchRun } from '../bench/report/run-fixture.ts';
import { writeRunFolder } from '../bench/run-folder/run-folder.ts';
import { type Commands, command, flag, list, number, text } from '../support/datadriven/command.ts';
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { TIMES_OF_DAY } from '../support/datadriven/masks.ts';
import { changeClusterState, writeClusterState } from './cluster-state.ts';
import { type CliFixture, cliFixture } from './fixture.ts';

const RELEASED = join(packageRoot, 'test/released/testdata/runs');
const OTHER_MACHINE = { kvctl: '0.1.0', node: 'v24.0.0', processors: '64 x another' };

function fileCommands({ home }: CliFixture): Commands {
  return {
    'released-runs': command({ run: () => cpSync(RELEASED, home.path, { recursive: true }) }),
    'saved-run': command({
      args: { name: text },
      options: {
        quorums: list,
        delay: text.optional(),
        overhead: number.optional(),
        others: number.optional(),
        dropped: number.optional(),
        seed: number.optional(),
        writes: number.optional(),
        state: z.enum(['killed', 'interrupted', 'first-of-three', 'damaged', 'busy', 'other-machine', 'no-fsync']).optional(),
      },
      run: async ({ name, quorums, delay, overhead, others = null, dropped = 0, seed = 1, writes = 100, state }) => {
        const run = makeBenchRun({
          quorums: quorums.map(Number),
          dropped,
          seed,
          writes,
          override: (row) => ({ others_busy: others, ...judgeRow({ ...row, others_busy: others }) }),
          ...(delay !== undefined && { delay }),
          ...(overhead !== undefined && { overheadMs: overhead }),
          ...(state === 'busy' && { busy: { generator: 0.95 } }),
        });
        const unsynced = run.result.sweeps.map((sweep) => withCluster(sweep, { fsync: false }));
        await writeRunFolder(join(home.path, name), {
          ...run,
          ...(state === 'no-fsync' && { result: { ...run.result, sweeps: unsynced } }),
          ...(state === 'killed' && { outcome: { ending: 'running' } }),
          ...(state === 'interrupted' && { outcome: { ending: 'interrupted' } }),
          ...(state === 'first-of-three' && { outcome: { runs: 3 } }),
          ...(state === 'damaged' && { samples: quorums.map((quorum) => ({ row: `quorum=${quorum}` })) }),
          ...(state === 'other-machine' && { environment: OTHER_MACHINE }),
        });
      },
    }),
    'stopped-cluster': command({
      args: { name: text },
      options: { 'in-use': flag },
      run: ({ name, 'in-use': isInUse }) => {
        writeClusterState(home.path, name, ['n1', 'n2']);
        if (isInUse) changeClusterState(home.path, () => ({ owner: thisProcess() }), name);
      },
    }),
    ls: command({ args: { path: text }, run: ({ path }) => readdirSync(path).join('\n') }),
  };
}

goldenTests(import.meta, () => {
  const fixture = cliFixture(fileCommands);
  fixture.names['$HISTORIES'] = join(packageRoot, 'test/history/testdata');
  const checkEnd = (): void => {
    const copy = join(fixture.home.path, 'durability');
    for (const file of existsSync(copy) ? ['spec.json', 'outcome.json', 'summary.json', 'trials.ndjson'] : [])
      expect(readFileSync(join(copy, file)), 'no command changes raw data').toEqual(readFileSync(join(RELEASED, 'durability', file)));
  };
  return { ...fixture, masks: TIMES_OF_DAY, checkEnd };
});
