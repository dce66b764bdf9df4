import { executorOf, LAB_LOAD, type LoadOptions } from '../../../../../src/bench/plan/load.ts';
import type { FoundDatabase } from '../../../../../src/extensions/databases/existing/existing.ts';
import { describeDatabase } from '../../../../../src/extensions/databases/existing/testbed/describe-plan.ts';
import { planDatabase } from '../../../../../src/extensions/databases/existing/testbed/plan.ts';
import { spaceProblem } from '../../../../../src/extensions/databases/existing/testbed/space.ts';
import { command } from '../../../../support/datadriven/command.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { membersOf } from '../../../../support/datadriven/values.ts';
import { expectSoundText } from '../../../../support/sound-text.ts';

interface Wish {
  readonly load?: Partial<LoadOptions>;
  readonly found?: Partial<FoundDatabase>;
}

const DATABASE: FoundDatabase = {
  engine: 'postgres',
  version: 'PostgreSQL 17.2',
  address: 'db1',
  replicas: [{ id: 'n2', name: 'near', state: 'async' }],
  hidesReplicas: false,
  settings: { synchronous_commit: 'on', fsync: 'on' },
  limits: [],
  outage: null,
  risk: null,
  waitsFor: null,
  makes: 'a table',
  space: { freeBytes: 100_000, keepsHistory: true },
};

function planText({ load, found }: Wish): string {
  membersOf<Record<string, unknown>>(load, Object.keys(LAB_LOAD));
  membersOf<Record<string, unknown>>(found, Object.keys(DATABASE));
  const whole = { ...LAB_LOAD, ...load, executor: executorOf({ ...LAB_LOAD, ...load }) };
  const server = { ...DATABASE, ...found };
  const rows = [0, 1].map((quorum) => ({ quorum, method: quorum === 0 ? 'single' : 'forecast' }) as const);
  const plan = planDatabase({ found: server, rows, levels: ['off'], load: whole, seed: 1 });
  return [...describeDatabase(server, plan), spaceProblem(server, plan) ?? []].flat().join('\n');
}

goldenTests(import.meta, () => ({
  commands: { database: command({ body: 'optional', run: ({ body }) => planText(membersOf<Wish>(body, ['load', 'found'])) }) },
  checkOutput: expectSoundText,
}));
