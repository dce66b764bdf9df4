/** Checks the workflows with GitHub's parser, because GitHub reads them only after a push. Exits with 1 if it prints a mistake. */
import { registerHooks } from 'node:module';
import { filesLike, textOf } from '../../scripts/lint/project-files.ts';

// The parser imports JSON without the attribute that Node requires.
registerHooks({
  load: (url, context, next) => next(url, url.endsWith('.min.json') ? { ...context, importAttributes: { type: 'json' } } : context),
});
const { NoOperationTraceWriter, parseWorkflow } = await import('@actions/workflow-parser');

for (const name of filesLike('.github/workflows/*.yml')) {
  const { context } = parseWorkflow({ name, content: textOf(name) }, new NoOperationTraceWriter());
  for (const { message } of context.errors.getErrors()) {
    console.error(message);
    process.exitCode = 1;
  }
}
