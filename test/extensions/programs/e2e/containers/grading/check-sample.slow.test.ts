// Follows "Try it on the sample" of docs/students.md. `npm run test:grade` types the commands as they are. Other runs take two
// followers, one check whose verdict does not depend on times, and a few writes.
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import type { GradeReport } from '../../../../../../src/extensions/programs/grader/report/document.ts';
import { Home } from '../../../../../cli/kvctl.ts';
import { requireDocker } from '../../../../../support/require.ts';
import { WHOLE } from '../../../grader/grade.ts';
import { correct, keepTwoFollowers, SAMPLE, STUDENTS_PAGE } from '../../../grader/sample.ts';
import { leftByCheck } from '../../../left-by-check.ts';

const [, TUTORIAL = ''] = /^## Try it on the sample\n(.*?)^## /ms.exec(STUDENTS_PAGE) ?? [];
const COMMANDS = [...TUTORIAL.matchAll(/^```sh\n(.*?)\n```/gms)].flatMap(([, block = '']) => block.split('\n'));
const FEWER_CHECKS = WHOLE ? [] : ['--only', 'quorum-enforced'];
const FEWER_WRITES = WHOLE ? [] : ['--quorums', '1-2', '--writes', '10', '--delay', '0-100'];

test('the sample fails, passes after the change of one line, and gets a plot', { timeout: 1_800_000 }, async (ctx) => {
  requireDocker(ctx);
  using home = new Home();
  const lab = join(home.path, 'my-lab');
  const type = (line: string, more: readonly string[]) => home.kvctl([...line.split(' ').slice(1), ...more], { cwd: home.path });
  const check = async (line: string) => {
    const { exitCode, stdout, stderr } = await type(line, [...FEWER_CHECKS, '-o', 'json']);
    expect(stdout, stderr).not.toBe('');
    const report = JSON.parse(stdout) as GradeReport;
    const failed = report.checks.filter(({ part, verdict }) => part !== 'beyond' && verdict === 'fail');
    return { exitCode, report, failed };
  };
  expect(COMMANDS).toHaveLength(4);
  const [copy = '', firstCheck = '', secondCheck = '', bench = ''] = COMMANDS;

  symlinkSync(dirname(SAMPLE), join(home.path, 'examples'));
  await execa('sh', ['-c', copy], { cwd: home.path });
  if (!WHOLE) keepTwoFollowers(lab);
  const before = await check(firstCheck);
  expect(before.exitCode).toBe(3);
  expect(before.failed.map(({ id }) => id)).toEqual(WHOLE ? ['at-quorum', 'quorum-enforced'] : ['quorum-enforced']);
  if (WHOLE) expect(TUTORIAL.replace(/\s+/g, ' ')).toContain(before.failed[0]?.usual_cause);

  correct(lab);
  const after = await check(secondCheck);
  expect(after).toMatchObject({ exitCode: 0, failed: [], report: { changes: { fixed: expect.arrayContaining(['quorum-enforced']) } } });

  const { exitCode, stderr } = await type(bench, FEWER_WRITES);
  // 5: the machine was too busy for reliable means.
  expect([0, 5], stderr).toContain(exitCode);
  const written = TUTORIAL.match(/(?<=`)runs\/latest\/[^`]+/g) ?? [];
  expect(written.filter((path) => existsSync(join(home.path, path)))).toEqual([
    'runs/latest/report.html',
    'runs/latest/charts/latency-vs-quorum.png',
  ]);
  expect(readFileSync(join(lab, 'compose.yaml'), 'utf8')).toContain('MAX_DELAY_MS: 1000');
  expect(leftByCheck(lab, home.path)).toEqual([]);
});
