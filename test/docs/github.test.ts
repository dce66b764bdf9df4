/** GitHub reads these files only after a push, so their mistakes would be found late. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { NoOperationTraceWriter, parseWorkflow } from '@actions/workflow-parser';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import * as z from 'zod';
import { packageRoot } from '#entry';

const read = (name: string) => readFileSync(join(packageRoot, '.github', name), 'utf8');

test.each(['ci.yml', 'pages.yml', 'release.yml'])('the workflow %s is valid for the parser of GitHub', (name) => {
  const { context } = parseWorkflow({ name, content: read(`workflows/${name}`) }, new NoOperationTraceWriter());
  expect(context.errors.getErrors().map(({ message }) => message)).toEqual([]);
});

test('a pull request runs .ci/run', () => {
  const commands = parse(read('workflows/ci.yml')).jobs.check.steps.flatMap(({ run }: { run?: string }) => run ?? []);
  expect(commands).toContain('.ci/run');
  expect(statSync(join(packageRoot, '.ci/run')).mode & 0o111).toBe(0o111);
});

/** The fields of a form that this project uses. Source: "Syntax for GitHub's form schema" in the documentation of GitHub. */
const FORM = z.strictObject({
  name: z.string().min(3),
  description: z.string().min(3),
  labels: z.array(z.string()),
  body: z
    .array(
      z.strictObject({
        type: z.literal('textarea'),
        id: z.string().regex(/^[\w-]+$/),
        attributes: z.strictObject({ label: z.string().min(1), description: z.string().optional(), render: z.string().optional() }),
        validations: z.strictObject({ required: z.boolean() }).optional(),
      }),
    )
    .refine((fields) => new Set(fields.flatMap(({ id, attributes }) => [id, attributes.label])).size === 2 * fields.length),
});

test('the form for bugs is valid, and requires the output of `kvctl doctor`', () => {
  const { body } = FORM.parse(parse(read('ISSUE_TEMPLATE/bug.yml')));
  const field = body.find(({ attributes }) => attributes.label.includes('`kvctl doctor`'));
  expect(field?.validations).toEqual({ required: true });
});
