/** Generates the tables of docs/scenario-reference.md. Each function throws for a field or a name that has no description or example. */
import { parse } from 'yaml';
import { z } from 'zod';
import type { Metric } from '../../src/bench/analysis/metrics/metric.ts';
import { ACTION_KINDS, promotionStep, STEP_KINDS, STEPS, SWEEP_NAMES, scenarioSchema } from '../../src/bench/scenario/schema.ts';
import { codeList, table } from './markdown.ts';

interface Schema {
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
}

type StepKind = keyof typeof STEPS;

const EXAMPLES: Readonly<Record<StepKind, string>> = {
  load: '{ writes: 50 }',
  sweep: '{ quorum: 1-5 }',
  'stale-reads': '{ writes: 50, quorum: 1-5 }',
  parity: '{ within: 10s }',
  put: '{ key: a, value: 1 }',
  get: '{ key: a, node: n2 }',
  del: '{ key: a }',
  wait: '{ until: up==5, within: 10s }',
  quorum: '2',
  network: '{ loss: 10%, nodes: n2 }',
  kill: 'n4',
  pause: 'leader',
  resume: 'n1',
  promote: 'n2',
  restart: '[n3, n4]',
  partition: '[[n1, n2], [n3, n4]]',
  heal: 'all',
  'slow-disk': '{ nodes: n3, by: 50ms }',
  'mend-disk': 'n3',
};

const jsonSchemaOf = (schema: z.ZodType): Schema => z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' }) as Schema;
const stepSchema = (kind: StepKind): Schema => jsonSchemaOf(STEPS[kind]).properties?.[kind] ?? {};

function meaningOf(name: string, { description, enum: choices }: Schema): string {
  if (description === undefined) throw new Error(`the field ${name} has no description`);
  return choices === undefined || name === 'executor' ? description : `${description} One of ${codeList(choices)}.`;
}

function fieldTable({ properties = {} }: Schema): string[] {
  const rows = Object.entries(properties).map(([name, field]) => [`\`${name}\``, meaningOf(name, field)]);
  return table(['field', 'meaning'], rows);
}

function stepTable(kinds: readonly StepKind[]): string[] {
  const rows = kinds.map((kind) => {
    const example = `${kind}: ${EXAMPLES[kind]}`;
    STEPS[kind].parse({ ...parse(example), ...(kind === 'sweep' && { load: {} }) });
    return [`\`${example}\``, meaningOf(kind, stepSchema(kind))];
  });
  return table(['example', 'effect'], rows);
}

function requestTable(): string[] {
  const stepsByRow = new Map<string, string[]>();
  for (const kind of ['put', 'get', 'del'] as const) {
    for (const [name, field] of Object.entries(stepSchema(kind).properties ?? {})) {
      const row = `\`${name}\` | ${meaningOf(name, field)}`;
      stepsByRow.set(row, [...(stepsByRow.get(row) ?? []), kind]);
    }
  }
  const rows = [...stepsByRow].map(([row, kinds]) => [row, kinds.join(', ')]);
  return table(['field', 'meaning', 'steps'], rows);
}

export function scenarioTables(): Readonly<Record<string, readonly string[]>> {
  const scenario = jsonSchemaOf(scenarioSchema);
  const otherSteps = STEP_KINDS.filter((kind) => !ACTION_KINDS.some((action) => action === kind));
  return {
    fields: fieldTable(scenario),
    cluster: fieldTable(scenario.properties?.['cluster'] ?? {}),
    steps: [...stepTable(otherSteps), '', `A sweep can vary ${codeList(SWEEP_NAMES)}.`],
    requests: requestTable(),
    'stale-reads': fieldTable(stepSchema('stale-reads')),
    actions: stepTable(ACTION_KINDS),
    promote: fieldTable(jsonSchemaOf(promotionStep)),
    load: fieldTable(stepSchema('load')),
  };
}

export function metricTable(metrics: readonly Metric[]): string[] {
  const hasHeadings = metrics.some(({ heading }) => heading !== undefined);
  const rows = metrics.map(({ names, hasArgument, heading = '', words, meaning }) => [
    codeList(hasArgument ? [`${names[0]}(N)`] : names),
    ...(hasHeadings ? [codeList([heading])] : []),
    words === undefined ? meaning : `${meaning}: ${codeList(words)}`,
  ]);
  return table(['name', ...(hasHeadings ? ['column in the output'] : []), 'meaning'], rows);
}
