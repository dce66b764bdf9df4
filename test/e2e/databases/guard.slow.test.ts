/** The guards of the manual let a test suite run on kvctl's cluster, and stop it before it deletes a row of the developer's server. */
import { mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { findInPath } from '../../../src/io/find-in-path.ts';
import { succeed } from '../../cli/here.ts';
import type { Home } from '../../cli/kvctl.ts';
import { NODE } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { requireEngine, whyNoEngine } from '../../support/require.ts';
import { sharedHome } from '../home-per-test.ts';

const PATIENT = ['--wait-timeout', '100s'];
const FOREIGN = "the application's database is not kvctl's cluster";
const read = (...path: string[]): string => readFileSync(join(packageRoot, ...path), 'utf8');

/** For each database: its client library, and a module that connects through `DATABASE_URL`. */
const APPLICATIONS = {
  postgres: {
    library: 'pg',
    source: `import pg from 'pg';
      export const database = new pg.Pool({ connectionString: process.env.DATABASE_URL });
      export const fill = () => database.query('drop table if exists notes; create table notes as select 1');
      export const empty = () => database.query('delete from notes');
      export const count = async () => (await database.query('select from notes')).rowCount;`,
  },
  mariadb: {
    library: 'mysql2/promise',
    source: `import mysql from 'mysql2/promise';
      export const database = mysql.createPool(process.env.DATABASE_URL);
      export const fill = () => database.query('create or replace table notes as select 1 as id');
      export const empty = () => database.query('delete from notes');
      export const count = async () => (await database.query('select id from notes'))[0].length;`,
  },
  redis: {
    library: '@redis/client',
    source: `import { createClient } from '@redis/client';
      export const database = await createClient({ url: process.env.DATABASE_URL }).connect();
      export const fill = () => database.set('notes', '1');
      export const empty = () => database.del('notes');
      export const count = () => database.exists('notes');`,
  },
} as const;

const FILES = {
  'migrate.mjs': `import { fill } from './app.mjs'; await fill(); process.exit();`,
  'count.mjs': `import { count } from './app.mjs'; console.log(String(await count())); process.exit();`,
  'suite.mjs': `import { database, empty } from './app.mjs'; import { requireKvctlCluster } from './guard.mjs';
    await requireKvctlCluster(database); await empty(); process.exit();`,
  'override.mjs': `import { readFileSync } from 'node:fs'; import { parseEnv } from 'node:util';
    Object.assign(process.env, parseEnv(readFileSync('.env', 'utf8'))); await import('./suite.mjs');`,
  // Like `pg_isready`, the first line connects to the cluster.
  Makefile: 'include .env\nexport\ntest:\n\tDATABASE_URL=$$REPLICA_DATABASE_URL "$$NODE" count.mjs || true\n\t"$$NODE" suite.mjs\n',
};

function guardFor(library: string): string {
  const blocks = `${read('docs', 'applications.md')}${read('docs', 'exec-command.md')}`.split(/^```(?:js)?\n/m);
  const guards = blocks.filter((block) => block.includes('function requireKvctlCluster') && block.includes(`from '${library}'`));
  expect(guards).toHaveLength(1);
  return guards[0] as string;
}

test('the example has the guard of the manual, which comes before the first command of the guide', () => {
  expect(read('examples', 'node', 'guard.js')).toBe(guardFor('pg'));
  expect(read('docs', 'applications.md').split('```sh')[0]).toContain(guardFor('pg'));
});

describe.each(['postgres', 'mariadb', 'redis'] as const)('%s', (engine) => {
  const home = sharedHome();
  const developerHome = sharedHome();
  let cluster: Record<string, string>;
  let developer: Record<string, string>;
  let cwd: string;

  async function start(where: Home, followers: string): Promise<Record<string, string>> {
    const port = `${await freePorts(10)}`;
    await succeed(where, 'up', '--engine', engine, '--followers', followers, '--delay', '0', '--quorum', '0', '--port', port, ...PATIENT);
    return JSON.parse(await succeed(where, 'env', '-o', 'json')).variables;
  }

  const run = (line: string, env: Record<string, string>) => execa('sh', ['-c', line], { cwd, env: { ...env, NODE }, reject: false });
  const rowsOf = async (env: Record<string, string>): Promise<string> => (await run('"$NODE" count.mjs', env)).stdout;

  beforeAll(async () => {
    if (whyNoEngine(engine) !== '') return;
    cluster = await start(home, '1');
    // A second cluster is the hardest case, because its users and settings have the same names.
    developer = await start(developerHome, '0');
    cwd = mkdtempSync(join(home.path, 'project-'));
    symlinkSync(join(packageRoot, 'node_modules'), join(cwd, 'node_modules'));
    const { library, source } = APPLICATIONS[engine];
    const files = { ...FILES, 'app.mjs': source, 'guard.mjs': guardFor(library), '.env': `DATABASE_URL=${developer['DATABASE_URL']}\n` };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  }, 240_000);

  beforeEach(async (ctx) => {
    requireEngine(ctx, engine);
    for (const env of [cluster, developer]) expect(await run('"$NODE" migrate.mjs', env)).toMatchObject({ exitCode: 0 });
  });

  async function expectOnlyClusterEmptied(line: string): Promise<void> {
    expect(await run(line, cluster)).toMatchObject({ exitCode: 0, stderr: '' });
    expect([await rowsOf(cluster), await rowsOf(developer)]).toEqual(['0', '1']);
  }

  test.for([
    { way: 'a Makefile includes .env', line: 'make -s test', error: FOREIGN },
    { way: 'a loader overrides the environment after a migration', line: '"$NODE" migrate.mjs && "$NODE" override.mjs', error: FOREIGN },
    { way: 'the shell loads .env again, as direnv does', line: 'set -a; . ./.env; "$NODE" suite.mjs', error: FOREIGN },
    {
      way: 'a task runner drops the variables, as Turborepo does',
      line: '"$NODE" migrate.mjs && env -i "$NODE" --env-file .env suite.mjs',
      error: 'N1_DATABASE_URL is not set',
    },
  ])('the guard stops the suite if $way', async ({ line, error }, ctx) => {
    if (line.startsWith('make') && findInPath('make') === null) ctx.skip('needs make');
    expect(await run(line, cluster)).toMatchObject({ failed: true, stderr: expect.stringContaining(error) });
    expect(await rowsOf(developer)).toBe('1');
  });

  test('the suite runs on the cluster with `make -e`', async (ctx) => {
    if (findInPath('make') === null) ctx.skip('needs make');
    await expectOnlyClusterEmptied('make -e -s test 2>/dev/null');
  });

  test('the suite runs on the cluster, also after a promotion', async () => {
    await expectOnlyClusterEmptied('"$NODE" suite.mjs');
    await succeed(home, 'promote', 'n2', ...PATIENT);
    await succeed(home, 'restart', ...PATIENT);
    await expectOnlyClusterEmptied('"$NODE" migrate.mjs && "$NODE" suite.mjs');
  });
});
