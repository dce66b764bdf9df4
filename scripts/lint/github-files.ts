/** Finds mistakes in the issue form, which GitHub reads only after a push. */
import { parse } from 'yaml';
import * as z from 'zod';
import { filesLike, textOf } from './project-files.ts';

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
    .refine(
      (fields) => new Set(fields.flatMap(({ id, attributes }) => [id, attributes.label])).size === 2 * fields.length,
      'expected every id and label only once',
    ),
});

export function invalidForms(): string[] {
  return filesLike('.github/ISSUE_TEMPLATE/bug.yml').flatMap((file) => {
    const issues = FORM.safeParse(parse(textOf(file))).error?.issues ?? [];
    return issues.map(({ path, message }) => `${file}: ${path.join('.')}: ${message}`);
  });
}
