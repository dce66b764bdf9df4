// Checks that apply to every chart.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Ajv, type ValidateFunction } from 'ajv';
import { compile, type TopLevelSpec } from 'vega-lite';
import { expect } from 'vitest';
import type { Chart, ChartSpec } from '../../../src/bench/report/charts/chart.ts';
import type { Datum } from '../../../src/bench/report/charts/point.ts';

const schemaFile = createRequire(import.meta.url).resolve('vega-lite/vega-lite-schema.json');
// The formats in the schema (uri, color-hex) do not matter for the structure. The other options shorten the compilation.
const ajv = new Ajv({ strict: false, validateFormats: false, validateSchema: false, inlineRefs: false, code: { optimize: false } });
let isVegaLite: ValidateFunction | undefined;

/** Checks a chart against the schema of vega-lite, and compiles it. */
export function expectValid({ name, spec }: Chart): void {
  isVegaLite ??= ajv.compile(JSON.parse(readFileSync(schemaFile, 'utf8')));
  expect(isVegaLite(spec), `${name}: ${JSON.stringify(isVegaLite.errors?.slice(0, 3))}`).toBe(true);
  expect(warningsOf(spec), name).toEqual([]);
}

/** Checks that a chart is plain JSON that contains its data. */
export function expectSelfContained({ name, spec }: Chart): void {
  expect(JSON.parse(JSON.stringify(spec)), name).toEqual(spec);
  const { $schema, ...rest } = spec;
  expect($schema).toBe('https://vega.github.io/schema/vega-lite/v6.json');
  expect(JSON.stringify(rest), name).not.toMatch(/https?:|"url"|NaN/);
}

/** Returns the title of a chart in one line. */
export function titleText({ spec }: Pick<Chart, 'spec'>): string {
  return [(spec['title'] as { text: string | string[] }).text].flat().join(' ');
}

/** Returns the table of points in the specification of a plot. */
export function dataOf({ spec }: Pick<Chart, 'spec'>): readonly Datum[] {
  return (spec['data'] as { values: Datum[] }).values;
}

interface Layer {
  readonly mark?: { readonly type: string };
  readonly data?: { readonly values: readonly Readonly<Record<string, unknown>>[] };
  readonly layer?: readonly Layer[];
}

/** Returns the layers that draw something, each with the data that it has or inherits. */
export function layersOf(view: object, inherited: Layer['data'] = { values: [] }) {
  const { mark, data = inherited, layer = [] } = view as Layer;
  const own: { type: string; values: typeof data.values }[] = mark === undefined ? [] : [{ type: mark.type, values: data.values }];
  for (const each of layer) own.push(...layersOf(each, data));
  return own;
}

/** Returns the values of all layers of a type. */
export function valuesOf(view: object, type: string): Readonly<Record<string, unknown>>[] {
  return [...new Set(layersOf(view).flatMap((layer) => (layer.type === type ? layer.values : [])))];
}

/** Returns the strips of a timeline. */
export function stripsOf({ spec }: Pick<Chart, 'spec'>) {
  return spec['vconcat'] as { title: { text: string }; height: number }[];
}

export function expectNamed(all: readonly Chart[]): void {
  expect(new Set(all.map((chart) => chart.name)).size).toBe(all.length);
  for (const { name, alt, spec } of all) {
    expect(name).toMatch(/^[a-z0-9_.-]+$/);
    expect(alt.length).toBeGreaterThan(15);
    expect(titleText({ spec })).not.toMatch(/NaN|undefined|null/);
  }
}

function warningsOf(spec: ChartSpec): string[] {
  const warnings: string[] = [];
  const note = (...messages: readonly unknown[]) => {
    warnings.push(messages.join(' '));
    return logger;
  };
  const logger = { level: () => logger, error: note, warn: note, info: () => logger, debug: () => logger };
  compile(spec as unknown as TopLevelSpec, { logger: logger as never });
  return warnings;
}
