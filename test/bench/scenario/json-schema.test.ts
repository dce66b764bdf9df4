// Checks the JSON Schema for editors, which `npm run test:update` makes from the zod schema. It is draft 7, the newest draft that the
// YAML servers of editors support completely.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { packageRoot } from '#entry';
import packageJson from '../../../package.json' with { type: 'json' };
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { scenarioSchema } from '../../../src/bench/scenario/schema.ts';

const SCENARIOS = join(packageRoot, 'scenarios');
const FILE = 'scenarios/scenario.schema.json';

test('the schema that ships is the one that files are checked by', async () => {
  const made = z.toJSONSchema(scenarioSchema, { io: 'input', target: 'draft-7' });
  await expect(`${JSON.stringify(made, null, 2)}\n`).toMatchFileSnapshot(join(packageRoot, FILE));
  expect(packageJson.files).toContain('scenarios');
});

const validate = new Ajv({ allowUnionTypes: true }).compile(JSON.parse(readFileSync(join(packageRoot, FILE), 'utf8')));

test.each(readdirSync(SCENARIOS).filter((file) => file.endsWith('.yaml')))('%s names the schema, is valid, and can be planned', (file) => {
  const text = readFileSync(join(SCENARIOS, file), 'utf8');
  expect(text.split('\n')[0]).toBe('# yaml-language-server: $schema=scenario.schema.json');
  validate(parse(text));
  expect(validate.errors).toBeNull();
  const loaded = loadScenario(text);
  const plan = loaded.ok ? planScenario(loaded.value, { clusterName: 'run-1', target: null, seed: 9 }) : loaded;
  expect(plan).toMatchObject({ ok: true, value: { name: file.replace('.yaml', ''), seed: 9, testbed: { spec: { seed: 9 } } } });
});

test('a misspelt member is invalid by it', () => {
  expect(validate({ name: 'a', why: 'b', steps: [{ load: {} }] })).toBe(true);
  expect(validate({ name: 'a', why: 'b', steps: [{ load: { write: 3 } }] })).toBe(false);
});
