/** Which results are used again, and what is said of the one before. */
import { chmodSync, cpSync, globSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { GradeOptions } from '../../../../../src/extensions/programs/grader/grade-submission.ts';
import type { GradeReport } from '../../../../../src/extensions/programs/grader/report/document.ts';
import { StoredResults } from '../../../../../src/extensions/programs/grader/report/stored-results.ts';
import { chosenChecks } from '../../../../../src/extensions/programs/grader/run-checks.ts';
import { filesDigest } from '../../../../../src/extensions/programs/grader/submission/files-digest.ts';
import { failedStart } from '../../../../../src/extensions/programs/labs/grading-error.ts';
import { KvctlError } from '../../../../../src/lib/errors.ts';
import { directoryWith } from '../../labs/directory.ts';

const OPTIONS = { checks: chosenChecks(null), timeout: 1_000 };
const reportOf = (verdicts: Readonly<Record<string, string>>) =>
  ({ name: 'anna', checks: Object.entries(verdicts).map(([id, verdict]) => ({ id, verdict })) }) as unknown as GradeReport;

test('a result counts until a file, an option or the checks change', () => {
  const [home, root] = [directoryWith({}), directoryWith({ 'app.py': '1', 'lib/a.py': '', '.git/HEAD': 'x' })];
  const resultsFor = (more: Partial<GradeOptions> = {}) => new StoredResults(root, { ...OPTIONS, ...more }, home);
  expect(resultsFor().same).toBeNull();
  const report = reportOf({ a: 'pass' });
  resultsFor().add({ report });
  resultsFor({ durable: true }).add({ trouble: failedStart('program', 'it ended') });
  writeFileSync(join(root, '.git/HEAD'), 'y');
  expect(resultsFor().same).toEqual({ report });
  expect(resultsFor({ durable: true }).same).toMatchObject({ trouble: { message: 'it ended', detail: { start: 'program' } } });
  expect(resultsFor({ checks: chosenChecks(['parity']) }).same).toBeNull();
  resultsFor({ trust: true }).add({ report });
  expect(resultsFor({ trust: true }).same).toBeNull();
  writeFileSync(join(root, 'lib/a.py'), '2');
  expect(resultsFor().same).toBeNull();
  resultsFor().add({ trouble: new KvctlError('no_engine', 'Docker does not run') });
  expect(resultsFor().same).toBeNull();
  resultsFor().add({ report: { ...report, checks: report.checks.map((check) => ({ ...check, is_prevented: true })) } });
  expect(resultsFor().same).toBeNull();
});

test('a check is fixed if it failed when it was last decided, also in a file of another version', () => {
  const [home, root] = [directoryWith({}), directoryWith({ 'app.py': '1' })];
  let version = 1;
  const add = (verdicts: Readonly<Record<string, string>>, more: Partial<GradeOptions> = {}) => {
    version += 1;
    writeFileSync(join(root, 'app.py'), `${version}`);
    const added = new StoredResults(root, { ...OPTIONS, ...more }, home).add({ report: reportOf(verdicts) });
    const { fixed, broken } = ('report' in added ? added.report.changes : null) ?? {};
    return [fixed, broken];
  };
  expect(add({ a: 'fail', b: 'pass', c: 'fail' })).toEqual([undefined, undefined]);
  expect(add({ a: 'unknown', b: 'pass', c: 'fail' })).toEqual([[], []]);
  // With other options, other verdicts are no progress.
  expect(add({ a: 'pass', b: 'pass', c: 'fail' }, { durable: true })).toEqual([undefined, undefined]);
  expect(add({ a: 'fail', b: 'pass', c: 'fail' })).toEqual([undefined, undefined]);
  const [name = ''] = readdirSync(join(home, 'checks'));
  const file = join(home, 'checks', name);
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), format: 99, results: 'in another form' }));
  expect(new StoredResults(root, OPTIONS, home).same).toBeNull();
  expect(add({ a: 'pass', b: 'fail', c: 'fail' })).toEqual([['a'], ['b']]);
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), format: 1, results: [null] }));
  expect(new StoredResults(root, OPTIONS, home).same).toBeNull();
  writeFileSync(file, '{');
  expect(add({ a: 'pass' })).toEqual([undefined, undefined]);
});

test('after some checks of a new version (`--only`), a full run reports what else it fixed', () => {
  const [home, root] = [directoryWith({}), directoryWith({ 'app.py': '1' })];
  const add = (verdicts: Readonly<Record<string, string>>) => {
    const added = new StoredResults(root, OPTIONS, home).add({ report: reportOf(verdicts) });
    return 'report' in added ? added.report.changes : null;
  };
  add({ a: 'fail', b: 'fail', c: 'pass' });
  const [{ graded_at: since }] = readdirSync(join(home, 'checks')).map((name) =>
    JSON.parse(readFileSync(join(home, 'checks', name), 'utf8')),
  );
  writeFileSync(join(root, 'app.py'), '2');
  expect(add({ a: 'pass' })).toEqual({ since, fixed: ['a'], broken: [] });
  expect(add({ a: 'pass', b: 'pass', c: 'fail' })).toEqual({ since, fixed: ['b'], broken: ['c'] });
  expect(add({ a: 'pass', b: 'pass', c: 'fail' })).toBeUndefined();
});

test('a submission changes with the names, links and modes of its files, and not with what its programs leave', () => {
  const digestOf = (files: Readonly<Record<string, string>>, change = (_file: string) => {}) => {
    const root = directoryWith(files);
    change(join(root, 'a'));
    return filesDigest(root);
  };
  const links = ['b', 'c'].map((target) => digestOf({}, (file) => symlinkSync(target, file)));
  const others = [digestOf({ a: '1' }), digestOf({ b: '1' }), digestOf({ a: '1' }, (file) => chmodSync(file, 0o755))];
  expect(new Set([...links, ...others]).size).toBe(5);
  expect(digestOf({ a: '1', '.DS_Store': '', '__pycache__/a': '', '.pytest_cache/a': '' })).toBe(others[0]);
});

test('the verdicts that `check` of b4417dc stored are kept beside a new one', () => {
  const [home, root] = [directoryWith({}), directoryWith({ 'server.js': '' })];
  const add = (): unknown => {
    const report = { checks: [{ id: 'parity', verdict: 'fail' }] } as unknown as GradeReport;
    return new StoredResults(root, OPTIONS, home).add({ report });
  };
  // The name of the file depends on the directory of the submission.
  add();
  const [file = ''] = globSync(join(home, 'checks', '*.json'));
  cpSync(new URL('../../../../released/testdata/checks/b4417dc.json', import.meta.url), file);
  const sample = JSON.parse(readFileSync(file, 'utf8'));
  add();
  expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({
    decided: { 'leader-only': 'pass', 'round-trip': 'pass', parity: 'fail' },
    decided_by: sample.decided_by,
    results: [{}, ...sample.results],
  });
});
