/** `kvctl dashboard` within the test process, on nodes that are processes: what the page asks for, the answer, and what the stream shows then. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { down } from '../../../../src/cluster/lifecycle/down.ts';
import { up } from '../../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../../src/cluster/spec/spec.ts';
import { Recording } from '../../../../src/extensions/pages/dashboard/recording.ts';
import type { ActionResponse, DashboardLine, ShownCluster } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { formatDistribution } from '../../../../src/lib/distribution.ts';
import { LineSplitter } from '../../../../src/lib/line-splitter.ts';
import { runHere } from '../../../cli/here.ts';
import { Home } from '../../../cli/kvctl.ts';
import { freePorts, until } from '../../../cluster/sandbox.ts';
import { engines } from '../../../support/engines.ts';
import { isWindows } from '../../../support/windows.ts';

/** An action, the answer without `kvctl` and `-n lab`, and the cluster after it; undefined: as it was. */
const ACTIONS: readonly (readonly [body: object, answer: string, shown?: string])[] = [
  [{ command: 'pause n3' }, 'pause n3', 'n1 leads, quorum 2: n1 running, n2 running 0, n3 paused 0'],
  [{ command: 'resume n3' }, 'resume n3', 'n1 leads, quorum 2: n1 running, n2 running 0, n3 running 0'],
  [{ command: 'partition n2' }, 'partition n2', 'n1 leads, quorum 2: n1 running, n2 cut off 0, n3 running 0'],
  [{ command: 'heal n2' }, 'heal n2', 'n1 leads, quorum 2: n1 running, n2 running 0, n3 running 0'],
  [{ command: 'network --delay 0,n2=7' }, 'network --delay 0,n2=7', 'n1 leads, quorum 2: n1 running, n2 running 7, n3 running 0'],
  [{ command: 'network --delay 9 --node n2' }, 'network --delay 9 --node n2', 'n1 leads, quorum 2: n1 running, n2 running 9, n3 running 0'],
  [{ command: 'quorum 3' }, 'quorum 3: expected a quorum from 0 to 2, the number of followers, got 3'],
  [{ command: 'quorum 0' }, 'quorum 0', 'n1 leads, quorum 0: n1 running, n2 running 9, n3 running 0'],
  [{ command: 'network --delay 60000' }, 'network --delay 60000', 'n1 leads, quorum 0: n1 running, n2 running 60000, n3 running 60000'],
  // No follower gets this write before its leader dies.
  [{ command: 'put' }, 'put dashboard-1 1'],
  [{ command: 'kill n1' }, 'kill n1', 'null leads, quorum 0: n1 stopped, n2 running 60000 unsafe, n3 running 60000 unsafe'],
  [
    { command: 'promote n2 --force' },
    'promote n2 --force',
    'n2 leads by force, 1 lost, quorum 0: n1 stopped 60000, n2 running, n3 running 60000',
  ],
  [{ command: 'put' }, 'put dashboard-2 2'],
  [{ command: 'network --delay 0' }, 'network --delay 0', 'n2 leads by force, 1 lost, quorum 0: n1 stopped 0, n2 running, n3 running 0'],
  [{ command: 'restart n1' }, 'restart n1', 'n2 leads by force, 1 lost, quorum 0: n1 running 0, n2 running, n3 running 0'],
  [
    { command: 'dashboard --rate 40' },
    'dashboard --rate 40',
    'n2 leads by force, 1 lost, quorum 0, 40/s: n1 running 0, n2 running, n3 running 0',
  ],
  [{ command: 'dashboard --rate 10001' }, 'dashboard --rate 10001: expected at most 10000 writes per second, got 10001'],
  [{ command: 'dashboard --rate 0' }, 'dashboard --rate 0', 'n2 leads by force, 1 lost, quorum 0: n1 running 0, n2 running, n3 running 0'],
  [{ command: 'kill all' }, 'kill all: expected one of n1, n2, n3, got "all"'],
  [
    { command: 'network --delay soon' },
    'null: expected a delay in ms: 0-1000 (uniform), 50 (constant), normal:50,10 (mean, sd), lognormal:20,0.5 (median, sigma), exponential:20 (mean) or pareto:10,2 (least, alpha), got "soon"',
  ],
  [{ do: 'sing' }, 'null: expected {"command": "kill n6"}, got {"do":"sing"}'],
];

/** Windows cannot pause and resume. */
const SKIPPED = isWindows ? 2 : 0;

function textOf({ leader, isForced, lost, quorum, rate, nodes }: ShownCluster): string {
  const each = nodes.map(({ id, condition, delay, candidacy }) =>
    [id, condition, delay && formatDistribution(delay), candidacy?.kind].filter((part) => part != null).join(' '),
  );
  const more = `${isForced ? ' by force' : ''}${lost === null ? '' : `, ${lost} lost`}, quorum ${quorum}${rate === 0 ? '' : `, ${rate}/s`}`;
  return `${leader} leads${more}: ${each.join(', ')}`;
}

const writesOf = (lines: readonly DashboardLine[]) => lines.flatMap((line) => (line.kind === 'writes' ? line.writes : []));

test('the stream shows what each action has done, and the saved page has it, too', async () => {
  const home = new Home();
  onTestFinished(async () => {
    await down('lab', { engines, home: home.path });
    home[Symbol.dispose]();
  });
  await up(parseSpec({ name: 'lab', followers: 2, delay: '0', port: await freePorts(3) }), { engines, home: home.path });
  const [port, file] = [await freePorts(1), join(home.path, 'saved.html')];
  const before = process.listeners('SIGINT');
  const ended = runHere(home, ['dashboard', '-n', 'lab', '--port', `${port}`, '--save', file]);
  const lines: DashboardLine[] = [];
  const cluster = () => lines.findLast((line) => line.kind === 'cluster')?.cluster;
  let token = '';
  try {
    const origin = `http://127.0.0.1:${port}`;
    await until('the page is served', () => fetch(origin).then(Boolean, () => false));
    token = readFileSync(join(home.path, 'dashboard-token'), 'utf8').trim();
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    const { body: stream } = await fetch(`${origin}/stream`, { headers });
    const splitter = new LineSplitter({ isStrict: true });
    void (async () => {
      for await (const piece of stream ?? []) lines.push(...splitter.push(piece).map((line) => JSON.parse(line) as DashboardLine));
    })().catch(() => {});
    await until('all nodes are equal', () => cluster()?.nodes.every(({ isEqual }) => isEqual) ?? false);
    let shown = '';
    const nested = await fetch(`${origin}/actions`, { method: 'POST', headers, body: `${'['.repeat(5_000)}${']'.repeat(5_000)}` });
    expect(await nested.json()).toMatchObject({ error: 'bad_request' });
    for (const [body, answer, after = shown] of ACTIONS.slice(SKIPPED)) {
      const response = await fetch(`${origin}/actions`, { method: 'POST', headers, body: JSON.stringify(body) });
      const { command, ...rest } = (await response.json()) as ActionResponse;
      expect(`${command}${rest.ok ? '' : `: ${rest.message}`}`.replace(/^kvctl (\w+) -n lab/, '$1')).toBe(answer);
      if (rest.ok && rest.version !== null)
        await until('the write is shown', () => writesOf(lines).some(({ version }) => version === rest.version));
      await expect.poll(() => textOf(cluster() as ShownCluster)).toBe(after);
      shown = after;
    }
  } finally {
    for (const listener of process.listeners('SIGINT')) if (!before.includes(listener)) listener('SIGINT');
    await ended;
  }
  const { exitCode, stdout, stderr } = await ended;
  const what = 'it shows cluster "lab", which was running already. Ctrl-C ends only the dashboard';
  expect([exitCode, stdout]).toEqual([105, `the dashboard is at http://127.0.0.1:${port}/#${token}\n${what}\n`]);
  expect(stderr).toContain(`the last minutes are in ${file}: open it in a browser or share it\n`);
  expect((await runHere(home, ['dashboard', '-n', 'lab', '--failover', '2s'])).stderr).toContain(
    '--failover: cluster "lab" runs already, without it: omit the option, or stop the cluster first with `kvctl down -n lab`\n',
  );
  const withLesson = await runHere(home, ['dashboard', '--lesson', 'holes', '--leader', `http://127.0.0.1:${port}`]);
  expect(withLesson.stderr).toContain('--lesson: expected no --leader, because a lesson gets a cluster of its own\n');
  const [, recorded = ''] = /id="recording">(.*?)<\/script>/.exec(readFileSync(file, 'utf8')) ?? [];
  const saved = JSON.parse(recorded) as DashboardLine[];
  expect(writesOf(saved).find(({ version }) => version === '1.1')).toMatchObject({ need: 0, lostMs: expect.any(Number) });
  const marks = ['n3 paused', 'n3 resumed', 'n2 cut off', 'n2 connected again', 'delay 9 of n2', 'quorum 2 → 0', 'n1 stopped', 'n2 leads'];
  expect(saved.flatMap((line) => (line.kind === 'mark' ? [line.text] : []))).toEqual(expect.arrayContaining(marks.slice(SKIPPED)));
});

test('a recording has the last five minutes: the cluster as it was then, and the writes', () => {
  const [recording, cluster] = [new Recording(), (atMs: number): DashboardLine => ({ kind: 'cluster', atMs, cluster: null })];
  const [write, refusal] = [(atMs: number) => ({ version: `1.${atMs}`, atMs }) as never, (atMs: number) => ({ atMs }) as never];
  const line = { kind: 'writes', atMs: 10, writes: [write(9), write(10)], refused: [refusal(9), refusal(10)] } as const;
  recording.add([cluster(1), cluster(10), line, cluster(12), { kind: 'time', atMs: 300_010 }]);
  const kept = [
    { ...line, writes: [write(10)], refused: [] },
    { ...line, writes: [], refused: [refusal(10)] },
  ];
  expect(recording.lines).toEqual([cluster(10), ...kept, cluster(12), { kind: 'time', atMs: 300_010 }]);
  recording.add([{ kind: 'mark', atMs: 900_000, text: '</script>', nodes: [] }]);
  const data =
    '[{"kind":"cluster","atMs":12,"cluster":null},{"kind":"mark","atMs":900000,"text":"\\u003c/script>","nodes":[]},{"kind":"time","atMs":900000}]';
  expect(recording.pageOf('<title>Play</title>\n  <meta property="og:title" content="Play">\n<main id="page">')).toBe(
    `<title>Recording of a replicated database</title>\n<script type="application/json" id="recording">${data}</script>\n    <main id="page">`,
  );
});
