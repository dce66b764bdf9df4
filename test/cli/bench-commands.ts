/** The commands of golden tests that run `kvctl bench`, and show what does not depend on the speed of the machine. */
import { expect } from 'vitest';
import type { WriteTrace } from '../../src/cluster/model/write-trace.ts';
import type { Sample } from '../../src/store/client/sample.ts';
import { type Commands, command, type Output } from '../support/datadriven/command.ts';
import { benchWith, rowText, watch } from './experiment/watched.ts';
import type { CliFixture } from './fixture.ts';

type Watched = Awaited<ReturnType<typeof watch>>;

function completedText({ exitCode, result, progress, linesOf, textOf }: Watched): string {
  const ending = JSON.parse(textOf('outcome.json'));
  // A busy machine makes a mean unreliable.
  expect([exitCode, ending.exit_code]).toEqual(Array(2).fill(result.verdict === 'inconclusive' ? 5 : 0));
  const phases = Map.groupBy(linesOf<Sample>('samples.ndjson'), ({ quorum, phase, op }) => `${phase} ${op} at quorum ${quorum}`);
  const delays = linesOf<WriteTrace>('trace.ndjson').map(({ followers }) => followers['n2']?.delayMs);
  const { cluster, results, counterfactual } = result.sweeps[0] ?? expect.fail('the run has no sweep');
  const summary = {
    target: result.target,
    seed: result.seed,
    ...cluster,
    nodes: cluster.nodes.length,
    accuracy: counterfactual[0]?.accuracy,
  };
  return [
    progress.replaceAll(' | ', '\n  '),
    ...results.map((row) => rowText(row)),
    `summary.json: ${JSON.stringify(summary)}`,
    `outcome.json: ${ending.ending}, ${ending.command.replace('npx ', '')}`,
    ...[...phases].map(([kind, { length }]) => `samples.ndjson: ${kind}: ${length}`).sort(),
    `trace.ndjson: writes: ${delays.length}, different delays of n2: ${new Set(delays).size}`,
  ].join('\n');
}

function interruptedOutput({ exitCode, result, progress, textOf }: Watched): Output {
  const lines = [
    `outcome.json: ${JSON.parse(textOf('outcome.json')).ending}`,
    ...result.steps.map(({ step, status, detail }) => `step ${step}: ${status} ${detail}`),
    ...result.sweeps.flatMap(({ results }) => results.map((row) => rowText(row, false))),
    ...progress.split('\n').filter((line) => line.startsWith('warning')),
  ];
  return { status: `exit ${exitCode}`, text: lines.join('\n') };
}

export function benchCommands({ home }: CliFixture): Commands {
  let running: { readonly controller: AbortController; readonly ended: Promise<Watched> };
  return {
    bench: command({ rest: 'WORD', run: async ({ rest }) => completedText(await watch(home, benchWith(rest))) }),
    'begin-bench': command({
      rest: 'WORD',
      run: ({ rest }) => {
        const controller = new AbortController();
        running = { controller, ended: watch(home, benchWith(rest), controller.signal) };
      },
    }),
    interrupt: command({
      run: async () => {
        running.controller.abort();
        return interruptedOutput(await running.ended);
      },
    }),
  };
}
