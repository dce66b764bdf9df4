/** Runs README's table of the lab as it is printed, on new containers, and checks the evidence that a student hands in for each task. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import type { Sample } from '../../../src/store/client/sample.ts';
import { MEASURED } from '../../cli/kvctl.ts';
import { requireTerminal, shellIn } from '../../docs/page-shell.ts';
import { copyClone } from '../../support/compose-clone.ts';
import { composeCommand, docker } from '../../support/docker.ts';
import { requireDocker } from '../../support/require.ts';
import { homeOfTest } from '../home-per-test.ts';

const PROJECT = `kvctl-lab-${process.pid}`;

interface Chart {
  readonly data: { readonly values: readonly { role: string; x: number; y: number }[] };
}

function commandsOfTable(): string[] {
  const [, section = ''] = /^## The lab assignment$(.*?)^## /ms.exec(readFileSync(join(packageRoot, 'README.md'), 'utf8')) ?? [];
  return [...section.matchAll(/\| `([^`]+)` \|$/gm)].map(([, command = '']) => command);
}

test('each task of the lab checks what it claims', { timeout: 1_200_000 }, async (context) => {
  requireTerminal(context);
  requireDocker(context);
  const home = homeOfTest();
  const shell = shellIn(home, await copyClone(home.path, PROJECT, []));
  const type = async (command: string, exitCodes: readonly (number | null)[] = [0]): Promise<string> => {
    const { exitCode, stdout } = await shell(command.replace('docker compose', `${composeCommand()?.join(' ')}`));
    expect(exitCodes, `$ ${command}\n${stdout}`).toContain(exitCode);
    return stdout.replace(/\s+/g, ' ');
  };
  onTestFinished(async () => {
    await type('docker compose down --volumes --timeout 1');
    docker('rmi', '--no-prune', PROJECT);
  });
  const ofLastRun = (file: string): string => readFileSync(join(home.path, 'runs', 'latest', file), 'utf8');
  const [start = '', integrate = '', plot = '', compare = '', ...others] = commandsOfTable();
  expect(others).toEqual([]);

  await type(start);
  expect(await type('kvctl quorum')).toContain('quorum 2: a write is acknowledged when the leader and 2 of 5 followers');
  expect((await type('kvctl network')).match(/n\d 0-500 /g)).toHaveLength(5);

  expect(await type(integrate)).toContain('No write fails when a follower crashes');
  const { marks, sweeps }: RunResult = JSON.parse(ofLastRun('summary.json'));
  const crash = sweeps.flatMap(({ results }) => results).find(({ row }) => row === 'crash');
  const killedMs = (marks.find(({ text }) => text === 'kill n4')?.at_ms ?? Number.NaN) - (crash?.began_ms ?? Number.NaN);
  const samples = ofLastRun('samples.ndjson').trim().split('\n');
  const afterKill = samples
    .map((line): Sample & { row: string } => JSON.parse(line))
    .filter(({ row, startMs }) => row === 'crash' && startMs > killedMs);
  expect(afterKill).not.toEqual([]);
  expect(afterKill).toMatchObject(afterKill.map(() => ({ op: 'put', ok: true, acks: 2 })));

  await type(plot, MEASURED);
  const { data }: Chart = JSON.parse(ofLastRun(join('charts', 'latency-vs-quorum.vl.json')));
  const points = data.values.filter(({ role }) => role === 'main');
  expect(points.map(({ x }) => x)).toEqual([1, 2, 3, 4, 5]);
  // At 0-500 ms, a write at quorum k waits k × 83 ms on average, and the delays of the default seed are close to that.
  for (const { x, y } of points) expect(y).toBeGreaterThan(70 * x);

  expect(await type(compare)).toContain('5 of 5 followers are in sync with the leader (10 keys compared)');
});
