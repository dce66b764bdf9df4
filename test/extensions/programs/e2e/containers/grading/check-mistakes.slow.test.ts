// Grades the corrected sample with one ordinary mistake, in real containers. Only `npm run test:grade` runs it, because each takes minutes.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CAUSES } from '../../../../../../src/extensions/programs/grader/harness/failure-hints.ts';
import { Home } from '../../../../../cli/kvctl.ts';
import { requireDocker } from '../../../../../support/require.ts';
import { verdictsText, WHOLE } from '../../../grader/grade.ts';
import { correct, keepTwoFollowers, replaceIn, SAMPLE } from '../../../grader/sample.ts';

const DELAY = 'MIN_DELAY_MS + Math.random() * (MAX_DELAY_MS - MIN_DELAY_MS)';

test.for([
  ['one counter for all writes', 'at-quorum', 'shared counter', 'let acks = 0', 'globalThis.acks = 0'],
  ['a minimum that stays text', 'delay-range', 'added minimum', DELAY, `Number(process.env.${DELAY})`],
  ['a minimum that is added to the maximum', 'delay-range', 'added minimum', '(MAX_DELAY_MS - MIN_DELAY_MS)', 'MAX_DELAY_MS'],
  ['no minimum', 'delay-range', 'no minimum', 'Number(process.env.MIN_DELAY_MS)', '0'],
] as const)('a store with %s fails %s', { timeout: 600_000 }, async ([, id, cause, right, wrong], context) => {
  context.skip(!WHOLE, 'runs with `npm run test:grade`');
  requireDocker(context);
  using home = new Home();
  const lab = join(home.path, 'lab');
  cpSync(SAMPLE, lab, { recursive: true });
  correct(lab);
  keepTwoFollowers(lab);
  replaceIn(lab, 'server.js', right, wrong);
  const { stdout, stderr } = await home.kvctl(['check', lab, '--only', id, '-o', 'json']);
  expect(stdout, stderr).not.toBe('');
  const { checks } = JSON.parse(stdout);
  expect(checks, verdictsText(checks)).toMatchObject([{ id, verdict: 'fail', usual_cause: CAUSES[cause] }]);
});
