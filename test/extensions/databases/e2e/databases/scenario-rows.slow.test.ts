/** The rows of a scenario's sweep begin alike on real databases, and a load follows a change of the quorum. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../../../src/bench/analysis/schemas/result-schema.ts';
import { succeed } from '../../../../cli/here.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';

async function run(text: string): Promise<RunResult & { readonly stderr: string }> {
  const home = homeOfTest();
  const file = join(home.path, 'rows.yaml');
  writeFileSync(file, `name: rows\n${text}`);
  const { exitCode, stdout, stderr } = await home.kvctl(['run', file, '--initial-warmup', '0', '--no-report', '-o', 'json']);
  expect(exitCode, stderr).toBe(0);
  return { ...JSON.parse(stdout), stderr };
}

test('the second row on PostgreSQL begins with the old primary and both standbys', { timeout: 300_000 }, async (context) => {
  requireEngine(context, 'postgres');
  const { sweeps, steps, stderr } = await run(`cluster: { store: postgres, followers: 2, delay: 5 }
steps:
  - sweep: { quorum: [1, 2] }
    load: { rate: 20, duration: 1s }
    during: [{ at: 2s, promote: n2 }]
`);
  expect(steps.find(({ kind }) => kind === 'undo')?.detail).toBe('restart n1; promote n1; restart n2');
  // Only the scenario's own promotion is warned of, and not that of the undo.
  expect([...new Set(stderr.match(/`restart: n\d`/g))]).toEqual(['`restart: n1`']);
  expect(sweeps[0]?.results.map(({ leaders = [], successes }) => [leaders[0], successes > 0])).toEqual([
    ['n1', true],
    ['n1', true],
  ]);
});

test.for(['postgres', 'mariadb', 'redis'] as const)(
  'the connections of a load on %s write nothing by themselves',
  async (engine, context) => {
    requireEngine(context, engine);
    const { parity } = await run(`cluster: { store: ${engine}, followers: 2, quorum: 1, delay: 5 }
steps:
  - partition: n3
  - { name: reads, load: { rate: 20, duration: 500ms, keys: 2, read_share: 1 } }
  - { name: writes, load: { writes: 30, keys: 2 } }
`);
    const ofCutOff = parity.filter(({ moment }) => moment === 'settled').map(({ rows }) => rows.find(({ node }) => node === 'n3'));
    expect(ofCutOff.map((row) => row && row.missing + row.stale + row.extra)).toEqual([0, 2]);
  },
);

test('a load on Redis asks for the quorum that an action has set', async (context) => {
  requireEngine(context, 'redis');
  // Writes at quorum 2 wait for the partitioned replica until they fail. Those at quorum 1 succeed.
  const { sweeps } = await run(`cluster: { store: redis, followers: 2, quorum: 2, delay: 5 }
steps:
  - partition: n3
  - load: { rate: 5, duration: 6s }
    during: [{ at: 200ms, quorum: 1 }]
expect: { load: [ok>0] }
`);
  const changed = sweeps[0]?.results.at(-1);
  expect(changed?.quorum).toBe(1);
  expect(changed?.fails).toBe(changed?.fails_before_change ?? 0);
  expect(changed?.successes).toBeGreaterThan(0);
});

test.for([
  ['mariadb', true],
  ['postgres', false],
] as const)('without its replica, %s has unreplicated writes: %s', { timeout: 300_000 }, async ([store, goesOn], context) => {
  requireEngine(context, store);
  // Each write times out after 5 s. MariaDB stops waiting for replicas after 10 s.
  const { sweeps } = await run(`cluster: { store: ${store}, followers: 1, quorum: 1, delay: 5 }
steps: [{ kill: n2 }, { load: { writes: 4, concurrency: 1, keys: 1000 } }]
expect: { load: [failed>0] }
`);
  const row = sweeps[0]?.results[0];
  expect(row).toMatchObject({ fails: 4, errors: { quorum_not_met: 4 } });
  expect(row?.unreplicated !== 0).toBe(goesOn);
});

test('the old primary of PostgreSQL counts as down from its promotion to its restart', { timeout: 300_000 }, async (context) => {
  requireEngine(context, 'postgres');
  const { marks, steps, sweeps } = await run(`cluster: { store: postgres, followers: 2, quorum: 1, delay: 5 }
steps: [{ promote: n2 }, { load: { writes: 5 } }, { restart: n1 }]
`);
  expect(steps[0]?.detail).toMatch(/; n1 was stopped$/);
  const [promotion, stop, restart] = marks;
  expect(stop).toMatchObject({ text: 'n1 stopped', nodes: ['n1'], at_ms: promotion?.at_ms, until_ms: restart?.at_ms });
  expect(sweeps[0]?.results[0]?.conditions.down).toBe('n1');
});

test('after a promotion on Redis, WAIT has the quorum in force', { timeout: 300_000 }, async (context) => {
  requireEngine(context, 'redis');
  const home = homeOfTest();
  await succeed(home, 'up', '--engine', 'redis', '--followers', '3', '--quorum', '2', '--port', `${await freePorts(20)}`);
  await succeed(home, 'kill', 'leader');
  expect(await succeed(home, 'promote', 'n2')).toMatch(/waited for 1 follower\n.* WAIT 2\n/);
});
