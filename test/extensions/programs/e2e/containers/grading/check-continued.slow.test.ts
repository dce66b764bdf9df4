// A course of submissions that is interrupted, and then gets a new version of one. A stand-in for Docker runs small servers as processes.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import type { GradeReport } from '../../../../../../src/extensions/programs/grader/report/document.ts';
import { finished, Home } from '../../../../../cli/kvctl.ts';
import { until } from '../../../../../cluster/sandbox.ts';
import { DockerStandIn } from '../../../../../support/docker-stand-in.ts';

const NAMES = ['s1', 's2', 's3'];
const SERVER = readFileSync(join(packageRoot, 'test/extensions/programs/labs/testdata/server.mjs'), 'utf8');
/** Its followers store what they refuse. */
const WRONG = SERVER.replace('write(message) : [', 'write(message) : rows.set(message.key, message) && [');
const SERVICE = 'image: node, volumes: ["./server.mjs:/server.mjs:ro"], expose: [8000], command: [node, /server.mjs]';
const FILE = `services:
  leader: { ${SERVICE}, environment: { ROLE: leader, FOLLOWERS: "http://f1:8000" } }
  f1: { ${SERVICE}, environment: { ROLE: follower } }
`;

test('a course is continued, and only what has changed is graded again', { timeout: 600_000 }, async () => {
  using home = new Home();
  const docker = await DockerStandIn.start();
  onTestFinished(() => docker[Symbol.asyncDispose]());
  const course = join(home.path, 'course');
  const handIn = (name: string, server: string) => writeFileSync(join(course, name, 'server.mjs'), server);
  for (const name of NAMES) {
    mkdirSync(join(course, name), { recursive: true });
    writeFileSync(join(course, name, 'docker-compose.yml'), FILE);
    handIn(name, WRONG);
  }
  const pages = join(course, 'check-pages');
  /** Returns when each submission was graded. With `most` pages the command is interrupted. */
  const check = async (most = Infinity) => {
    const child = home.start(['check', ...NAMES, '--only', 'leader-only', '-o', 'json'], { cwd: course, env: { PATH: docker.path } });
    const ending = finished(child);
    if (most < Infinity) {
      const count = () => readdirSync(course).includes('check-pages') && readdirSync(pages).length >= most;
      await until(`${most} pages are there`, count, 600_000);
      child.kill('SIGINT');
    }
    const { stdout, stderr } = await ending;
    const { submissions } = JSON.parse(stdout) as { submissions: (GradeReport | { name: string; trouble: string })[] };
    expect(submissions.map(({ name }) => name)).toEqual(NAMES);
    const reports = submissions.flatMap((each) => ('checks' in each ? [each] : []));
    return { stderr, reports, times: new Map(reports.map(({ name, started_at: at }) => [name, at])) };
  };

  const first = await check(1);
  expect(first.times.size).toBeGreaterThanOrEqual(1);
  expect(first.stderr).toContain('the same command continues');
  const whole = await check();
  expect(whole.times.size).toBe(NAMES.length);
  for (const [name, at] of first.times) expect(whole.times.get(name), name).toBe(at);

  const changed = ['s2'];
  for (const name of changed) handIn(name, SERVER);
  const last = await check();
  expect(NAMES.filter((name) => last.times.get(name) !== whole.times.get(name))).toEqual(changed);
  expect(last.stderr).toContain('2 of 3 have not changed since they were graded');
  for (const { name, task, changes } of last.reports) {
    const isFixed = changed.includes(name);
    expect([name, task.failed, changes?.fixed ?? []]).toEqual([name, isFixed ? 0 : 1, isFixed ? ['leader-only'] : []]);
  }
  expect(readFileSync(join(pages, 's2.md'), 'utf8')).toMatch(/\*\*Fixed since \d{4}-\d\d-\d\d:\*\*\n\n- Only the leader accepts writes/);
  expect(docker.left).toEqual([]);
});
