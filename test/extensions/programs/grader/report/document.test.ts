/** What a student and a teacher read: counts, a table of the course, and what kvctl had set. */

import { Writable } from 'node:stream';
import { expect, test } from 'vitest';
import { Output } from '../../../../../src/cli/output/output.ts';
import { exitCodeOf } from '../../../../../src/extensions/programs/grader/command/check.ts';
import { showAll } from '../../../../../src/extensions/programs/grader/command/view.ts';
import {
  type Check,
  type CheckFinding,
  doesNotApply,
  failed,
  pass,
  unknown,
} from '../../../../../src/extensions/programs/grader/harness/check.ts';
import type { GradedServers } from '../../../../../src/extensions/programs/grader/harness/graded-servers.ts';
import { SystemUnderTest } from '../../../../../src/extensions/programs/grader/harness/system-under-test.ts';
import { type GradeReport, reportOf } from '../../../../../src/extensions/programs/grader/report/document.ts';
import { errorPage } from '../../../../../src/extensions/programs/grader/report/markdown.ts';
import { requirementsPage } from '../../../../../src/extensions/programs/grader/report/requirements.ts';
import type { CheckResult } from '../../../../../src/extensions/programs/grader/run-checks.ts';
import type { ComposeNode } from '../../../../../src/extensions/programs/labs/compose/services.ts';
import { lackingIn } from '../../../../../src/extensions/programs/labs/compose/services.ts';
import { failedStart } from '../../../../../src/extensions/programs/labs/grading-error.ts';
import { KvctlError } from '../../../../../src/lib/errors.ts';
import { LAB_1 } from '../../../../../src/store/api/labs/lab-1.ts';

const leader = { name: 'leader', url: 'http://127.0.0.1:1' };
const TARGET: GradedServers = { mapping: LAB_1, leader, followers: [], quorum: 1, delay: null, isDurable: false, timeoutMs: 1 };
const subjectOf = (more: Partial<GradedServers> = {}) => new SystemUnderTest({ ...TARGET, ...more }, null, new AbortController().signal);

const CHECK = { title: 'A title', about: 'Why.', needs: [], run: async () => pass('') } as const;
const resultOf = (id: string, finding: CheckFinding, more: Partial<Check> = {}): CheckResult => ({
  ...CHECK,
  id,
  part: 'task',
  tookMs: 1,
  ...more,
  ...finding,
});

function reportWith(results: readonly CheckResult[], facts: Partial<Parameters<typeof reportOf>[2]> = {}): GradeReport {
  return reportOf(results, subjectOf(), { name: 'anna', addresses: new Map(), environment: {}, ...facts });
}

const COURSE = {
  table: `submission  required  additional  test  since the last time         begin with
anna             1/1         0/0  pass  fixed: a, integration-test
boris       1/2, 1 ?         0/0  ?                                 c
carla              -           -  -                                 no file: none (the fault of the submission, it seems)`,
  csv: `submission,task_passed,task_failed,beyond_passed,beyond_failed,begin_with,trouble,fault,a,integration-test,task_unknown,beyond_unknown,fixed,broken,c,b
anna,1,0,0,0,,,,pass,pass,0,0,a integration-test,,,
boris,1,1,0,0,c,,,pass,,1,0,,,fail,unknown
carla,,,,,,no file: none,the submission,,,,,,,,`,
  md: `# Results

| submission | required | additional | test | since the last time | begin with |
| --- | --- | --- | --- | --- | --- |
| anna | 1/1 | 0/0 | pass | fixed: a, integration-test |  |
| boris | 1/2, 1 ? | 0/0 | ? |  | c |
| carla | - | - | - |  | no file: none (the fault of the submission, it seems) |

## Not graded by kvctl

### anna

- Plots: see a.png`,
};

test.each(['table', 'csv', 'md', 'json'] as const)('an undecided check costs no point in the %s of a course', (format) => {
  let text = '';
  const stdout = new Writable({
    write(chunk: Buffer, _encoding, done) {
      text += chunk.toString();
      done();
    },
  });
  const out = new Output({ format, color: 'never', isQuiet: true }, { stdout, stderr: stdout, env: {} } as never);
  const graded = { errorMessage: null, blame: null };
  const results = [resultOf('a', pass('')), resultOf('integration-test', pass(''), { part: 'files' })];
  const changes = { since: '2026-01-02', fixed: ['a', 'integration-test'], broken: [] };
  const right = { ...reportWith(results, { notGraded: ['Plots: see a.png'] }), changes };
  const unclear = reportWith([resultOf('a', pass('')), resultOf('b', unknown('busy')), resultOf('c', failed('no lock', 'no', []))]);
  out.result(
    showAll(out, [
      { name: 'anna', report: right, ...graded },
      { name: 'boris', report: unclear, ...graded },
      { name: 'carla', report: null, errorMessage: 'no file:\nnone', blame: 'the submission' },
    ]),
  );
  if (format === 'json') {
    const submissions = [{ name: 'anna' }, { task: { passed: 1, failed: 1, unknown: 1 } }, { name: 'carla', trouble: 'no file:\nnone' }];
    expect(JSON.parse(text)).toMatchObject({ submissions });
  } else expect(text.trimEnd()).toBe(COURSE[format]);
});

test.each<[string, readonly CheckResult[], readonly string[], number, number]>([
  ['all passed', [resultOf('a', pass(''))], [], 0, 0],
  ['one is unknown', [resultOf('a', unknown(''))], [], 5, 5],
  ['the file lacks something', [resultOf('a', pass(''))], ['5 followers'], 0, 5],
  ['one does not apply', [resultOf('a', doesNotApply(''))], [], 0, 0],
  ['one failed, and one is unknown', [resultOf('a', unknown('')), resultOf('b', failed('no lock', '', []))], [], 3, 3],
])('the exit code where %s, also with --strict', (_what, results, lacks, usual, strict) => {
  const report = reportWith(results, { lacks });
  expect([exitCodeOf([report], false), exitCodeOf([report], true)]).toEqual([usual, strict]);
});

const nodes = (...services: readonly string[]): ComposeNode[] =>
  services.map((service, index) => ({ name: `f${index}`, service, ports: [1], url: '' }));
const QUORUM = { name: 'WRITE_QUORUM', value: 3 };
const DELAY = { min: 'MIN_DELAY', max: 'MAX_DELAY', unit: null, range: null };

test.each([
  ['nothing', nodes('a', 'b', 'c', 'd', 'e'), QUORUM, DELAY, []],
  ['four followers and the delays', nodes('a'), QUORUM, null, [/^5 followers \(there is 1\)$/, /^variables for the least/]],
  ['containers', nodes('a', 'a', 'a', 'a', 'a'), QUORUM, DELAY, [/^a container for each follower \(5 share 1\)$/]],
  ['the quorum', nodes('a', 'b', 'c', 'd', 'e'), null, DELAY, [/^a variable of the leader for the write quorum/]],
] as const)('a Compose file that lacks %s is told so', (_what, followers, quorum, delay, expected) => {
  const lacks = lackingIn({ followers, unlisted: [] }, { quorum, delay, guessed: [] });
  expect(lacks).toEqual(expected.map((each) => expect.stringMatching(each)));
});

test('what is checked is listed before the first run', async () => {
  await expect(requirementsPage()).toMatchFileSnapshot('golden/requirements.md');
});

test('only the page of a submission that did not start has the command that starts it', () => {
  const errors = [failedStart('build', 'no such file'), new KvctlError('usage', 'no Compose file')];
  expect(errors.map((error) => errorPage('anna', error, 'anna').replace(/^# anna\n\n.*\n\n/, ''))).toEqual([
    '```text\nno such file\n```\n\nTo repeat it, run this in the directory of the Compose file:\n\n```sh\ndocker compose up --build\n```\n\n',
    '```text\nno Compose file\n```\n\n',
  ]);
});
