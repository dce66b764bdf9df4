import { parse } from 'yaml';
import { z } from 'zod';
import { kindOf, withFacts } from '../../src/bench/report/kinds/run-kind.ts';
import { loadRunKinds } from '../../src/cli/services.ts';
import { EXTENSIONS } from '../../src/commands.ts';
import { makeBenchRun } from '../bench/report/run-fixture.ts';
import { printed } from '../cli/views/printed-run.ts';
import { command } from '../support/datadriven/command.ts';
import { goldenTests } from '../support/datadriven/golden-tests.ts';

goldenTests(import.meta, async () => {
  const kinds = await loadRunKinds(EXTENSIONS);
  const show = (body: string): string => {
    const result = { ...makeBenchRun({ quorums: [1, 3], writes: 20, delay: '0-200' }).result, ...parse(body) };
    const runKind = kindOf(result, kinds);
    return printed(withFacts(result, runKind), 'table', undefined, { runKind });
  };
  return { commands: { show: command({ args: { name: z.literal('bench') }, body: 'required', run: ({ body }) => show(body) }) } };
});
