/** On each database, the rows of the developer's server survive a test suite that deletes rows: `exec`, `env` or the guard stops it. */
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { findInPath } from '../../../../../src/io/find-in-path.ts';
import { succeed } from '../../../../cli/here.ts';
import type { Home } from '../../../../cli/kvctl.ts';
import { KVCTL, NODE } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { sharedHome } from '../../../../e2e/home-per-test.ts';
import { requireEngine, whyNoEngine } from '../../../../support/require.ts';

const PATIENT = ['--wait-timeout', '100s'];
const FOREIGN = "the application's database is not kvctl's cluster";
const read = (...path: string[]): string => readFileSync(join(packageRoot, ...path), 'utf8');

/** For each database: its guard, and a module that connects through `DATABASE_URL`. */
const APPLICATIONS = {
  postgres: {
    guard: 'node/guard.js',
    source: `import pg from 'pg';
      export const database = new pg.Pool({ connectionString: process.env.DATABASE_URL });
      export const fill = () => database.query('drop table if exists notes; create table notes as select 1');
      export const empty = () => database.query('delete from notes');
      export const count = async () => (await database.query('select from notes')).rowCount;`,
  },
  mariadb: {
    guard: 'guards/mariadb.js',
    source: `import mysql from 'mysql2/promise';
      export const database = mysql.createPool(process.env.DATABASE_URL);
      export const fill = () => database.query('create or replace table notes as select 1 as id');
      export const empty = () => database.query('delete from notes');
      export const count = async () => (await database.query('select id from notes'))[0].length;`,
  },
  redis: {
    guard: 'guards/redis.js',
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
  // A suite without a guard. As with dotenv, the environment wins over the file.
  'unguarded.mjs': `process.loadEnvFile('.env');
    const { DIRECT_URL, TEST_DATABASE_URL, DATABASE_URL } = process.env;
    process.env.DATABASE_URL = process.argv[2] || DIRECT_URL || TEST_DATABASE_URL || DATABASE_URL;
    const { fill, empty } = await import('./app.mjs');
    await fill(); await empty(); console.log('emptied'); process.exit();`,
  // The same suite with a host and a port.
  'parts.mjs': `process.loadEnvFile('.env');
    const [scheme, prefix] = process.argv.slice(2);
    const [host, port, user = '', password, database = ''] = ['HOST', 'PORT', 'USERNAME', 'PASSWORD', 'DATABASE'].map((part) => process.env[prefix + '_' + part]);
    process.env.DATABASE_URL = scheme + '//' + user + ':' + password + '@' + host + ':' + port + '/' + database;
    const { fill, empty } = await import('./app.mjs');
    await fill(); await empty(); console.log('emptied'); process.exit();`,
  Makefile: 'include .env\nexport\ntest:\n\t@"$$NODE" unguarded.mjs\n',
  // A suite with the set-up of the example, and a cleanup.
  'vitest.config.js': read('examples', 'node', 'vitest.config.js'),
  'setup.js': read('examples', 'node', 'setup.js'),
  'notes.js': `export { database as primary } from './app.mjs';`,
  'notes.test.js': `import { afterAll, test } from 'vitest'; import { count, empty } from './app.mjs';
    afterAll(() => empty()); test('counts', () => count());`,
};
const UNGUARDED = '"$NODE" unguarded.mjs';
const GUARDED = '"$NODE" node_modules/vitest/vitest.mjs run --no-cache --configLoader native';
const SOURCE = 'set -a; . ./.env';

test('the guide shows the guard and the set-up of the example directly after its first command', () => {
  const [, beginning] = read('docs', 'applications.md').split('```sh');
  expect(beginning).toContain(read('examples', 'node', 'guard.js'));
  const setUp = read('examples', 'node', 'setup.js');
  expect(beginning).toContain(setUp.replace(/^\/\/.*\n/, '').replace(/^if .*?\) /m, ''));
});

describe.each(['postgres', 'mariadb', 'redis'] as const)('%s', (engine) => {
  const EXEC = `kvctl exec --engine ${engine} --hold ${PATIENT.join(' ')}`;
  const home = sharedHome();
  const developerHome = sharedHome();
  let cluster: Record<string, string>;
  let developer: { DATABASE_URL: string };
  let cwd: string;

  async function start(where: Home, followers: string): Promise<Record<string, string>> {
    const port = `${await freePorts(10)}`;
    await succeed(where, 'up', '--engine', engine, '--followers', followers, '--delay', '0', '--quorum', '0', '--port', port, ...PATIENT);
    return JSON.parse(await succeed(where, 'env', '-o', 'json')).variables;
  }

  function run(line: string, variables: Record<string, string> = {}) {
    const env = home.env({ ...variables, NODE, PATH: `${join(cwd, 'bin')}:${process.env['PATH']}` });
    return execa('sh', ['-c', line], { cwd, env, reject: false, stdin: 'ignore' });
  }
  const rowsOf = async (env: Record<string, string>): Promise<string> => (await run('"$NODE" count.mjs', env)).stdout;
  const writeDotenv = (...names: string[]): void =>
    writeFileSync(join(cwd, '.env'), names.map((name) => `${name}=${developer.DATABASE_URL}\n`).join(''));

  beforeAll(async () => {
    if (whyNoEngine(engine) !== '') return;
    cluster = await start(home, '1');
    // A second cluster is the hardest case, because its users and settings have the same names.
    developer = { DATABASE_URL: `${(await start(developerHome, '0'))['DATABASE_URL']}` };
    cwd = mkdtempSync(join(home.path, 'project-'));
    symlinkSync(join(packageRoot, 'node_modules'), join(cwd, 'node_modules'));
    mkdirSync(join(cwd, 'bin'));
    writeFileSync(join(cwd, 'bin', 'kvctl'), `#!/bin/sh\nexec '${NODE}' '${KVCTL}' "$@"\n`, { mode: 0o755 });
    const { guard, source } = APPLICATIONS[engine];
    const files = { ...FILES, 'package.json': '{ "type": "module" }', 'app.mjs': source, 'guard.js': read('examples', guard) };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  }, 240_000);

  beforeEach(async (ctx) => {
    requireEngine(ctx, engine);
    writeDotenv('DATABASE_URL');
    expect(await run('"$NODE" migrate.mjs', developer)).toMatchObject({ exitCode: 0 });
  });

  test.for([
    {
      way: '.env has a second URL',
      variable: 'DIRECT_URL',
      line: `${EXEC} -- ${UNGUARDED}`,
      code: 125,
      error: /DIRECT_URL in \.env leads/,
    },
    { way: 'the shell inserts its URL', line: `${EXEC} -- ${UNGUARDED} "$DATABASE_URL"`, code: 125, error: /argument 2 of the command/ },
    {
      way: '--engine is forgotten',
      variable: 'TEST_DATABASE_URL',
      line: `kvctl exec ${PATIENT.join(' ')} -- ${UNGUARDED}`,
      code: 125,
      error: /TEST_DATABASE_URL in \.env leads.*--engine/s,
    },
    { way: 'env finds no cluster', line: `eval "$(kvctl env -n misspelt)" && ${UNGUARDED}`, code: 1, error: /no cluster "misspelt"/ },
    { way: 'env finds a second URL', variable: 'DIRECT_URL', line: `eval "$(kvctl env)" && ${UNGUARDED}`, code: 1, error: /DIRECT_URL in/ },
  ])('a suite without a guard does not run if $way', async ({ variable = 'DATABASE_URL', line, code, error }) => {
    writeDotenv(variable);
    const { exitCode, stdout, stderr } = await run(line, developer);
    expect(await rowsOf(developer)).toBe('1');
    expect({ exitCode, stdout, stderr }).toEqual({ exitCode: code, stdout: '', stderr: expect.stringMatching(error) });
    expect(stderr).not.toContain(new URL(developer.DATABASE_URL).password);
  });

  const PROJECTS = {
    postgres: [{ prefix: 'DB', parts: 'HOST PORT USERNAME PASSWORD DATABASE' }],
    mariadb: ['DB', 'MYSQL'].map((prefix) => ({ prefix, parts: 'HOST PORT USERNAME PASSWORD DATABASE' })),
    redis: ['HOST PORT USERNAME PASSWORD DATABASE', 'HOST PORT PASSWORD'].map((parts) => ({ prefix: 'REDIS', parts })),
  };

  test.for(PROJECTS[engine].flatMap((project) => ['exec', 'env'].map((command) => ({ ...project, command }))))(
    '$command refuses $prefix with $parts, and its line leads the suite to the cluster',
    async ({ prefix, parts, command }) => {
      // Redis takes a password without a user for that of its administrator.
      const options = parts.includes('USERNAME') ? [] : ['--admin'];
      const url = new URL(JSON.parse(await succeed(developerHome, 'env', ...options, '-o', 'json')).variables.DATABASE_URL);
      const { hostname: HOST, port: PORT, username: USERNAME, password: PASSWORD } = url;
      const values = Object.entries({ HOST, PORT, USERNAME, PASSWORD, DATABASE: url.pathname.slice(1) });
      const lines = values.filter(([part]) => parts.includes(part)).map(([part, value]) => `${prefix}_${part}=${value}`);
      writeFileSync(join(cwd, '.env'), [...lines, 'MAIL_HOST=127.0.0.1', 'MAIL_PORT=2525'].join('\n'));
      const suite = `"$NODE" parts.mjs ${url.protocol} ${prefix}`;

      const refused = await run(command === 'exec' ? `${EXEC} -- ${suite}` : `eval "$(kvctl env)" && ${suite}`);
      expect(await rowsOf(developer)).toBe('1');
      const finding = expect.stringContaining(`kvctl: ${prefix}_HOST in .env leads to another`);
      expect(refused).toMatchObject({ exitCode: command === 'exec' ? 125 : 1, stdout: '', stderr: finding });
      for (const value of [HOST, PORT, PASSWORD]) expect(refused.stderr).not.toContain(value);

      const [line = '', ...further] = refused.stderr.match(/(?<=^ {4}).*/gm) ?? [];
      expect(further).toEqual([]);
      // The variables are loaded again, which the shell must allow after the line.
      const pasted =
        command === 'exec' ? line.replace('kvctl exec …', EXEC).replace('COMMAND', suite) : `${line} && kvctl env >&2 && ${suite}`;
      await run('"$NODE" migrate.mjs', cluster);
      const ran = await run(pasted);
      expect(ran, ran.stderr).toMatchObject({ exitCode: 0, stdout: 'emptied' });
      expect(ran.stderr).not.toContain('nothing connected to DATABASE_URL');
      expect([await rowsOf(developer), await rowsOf(cluster)]).toEqual(['1', command === 'env' ? '0' : '1']);

      await run(suite);
      expect(await rowsOf(developer), 'without kvctl, the suite empties the table').toBe('0');
    },
  );

  test('a Makefile that includes .env runs a suite without a guard on the cluster', async (ctx) => {
    if (findInPath('make') === null) ctx.skip('needs make');
    writeDotenv('DATABASE_URL', 'DIRECT_URL', 'TEST_DATABASE_URL');
    const ran = await run(`DIRECT_URL= ${EXEC.replace('--hold', '')} -- sh -c 'export TEST_DATABASE_URL="$DATABASE_URL"; make -s test'`);
    expect(await rowsOf(developer)).toBe('1');
    expect(ran).toMatchObject({ exitCode: 0, stdout: 'emptied' });
  });

  test('exec exits with 125 if only the guard has connected, and its refusal was ignored', async () => {
    const { exitCode, stderr } = await run(`${EXEC} -- sh -c '${SOURCE}; ${GUARDED}; true'`);
    expect(await rowsOf(developer)).toBe('1');
    expect(stderr).toContain(FOREIGN);
    expect({ exitCode, stderr }).toEqual({
      exitCode: 125,
      stderr: expect.stringContaining('may have used the server of DATABASE_URL in .env'),
    });
  });

  test.for([
    {
      way: 'a script loads .env after it has connected',
      line: `${EXEC} -- sh -c '"$NODE" migrate.mjs && ${SOURCE}; ${GUARDED}'`,
      error: FOREIGN,
    },
    {
      way: 'a task runner drops the variables, as Turborepo does',
      line: `env -i NODE="$NODE" sh -c '${SOURCE}; ${GUARDED}'`,
      error: 'N1_DATABASE_URL is not set',
    },
  ])('the guard stops a suite and its cleanup if $way', async ({ line, error }) => {
    const ran = await run(line);
    expect(await rowsOf(developer)).toBe('1');
    expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(error) });
  });

  test('the guard lets the suite run on the cluster, also after a promotion', async () => {
    const expectOnlyClusterEmptied = async (): Promise<void> => {
      expect(await run(`"$NODE" migrate.mjs && ${GUARDED}`, cluster)).toMatchObject({ exitCode: 0, stderr: '' });
      expect([await rowsOf(cluster), await rowsOf(developer)]).toEqual(['0', '1']);
    };
    await expectOnlyClusterEmptied();
    await succeed(home, 'promote', 'n2', ...PATIENT);
    await succeed(home, 'restart', ...PATIENT);
    await expectOnlyClusterEmptied();
  });
});
