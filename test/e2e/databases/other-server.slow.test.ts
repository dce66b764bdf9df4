/**
 * A developer has a PostgreSQL server beside kvctl's cluster. However the variables are loaded, a command reaches the cluster, or it does
 * not run, or kvctl warns.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, beforeEach, describe, expect, type TestContext, test } from 'vitest';
import { findInPath } from '../../../src/io/find-in-path.ts';
import { succeed } from '../../cli/here.ts';
import { KVCTL, NODE } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { requireEngine, whyNoEngine } from '../../support/require.ts';
import { sharedHome } from '../home-per-test.ts';

const developerHome = sharedHome();
const home = sharedHome();

/** Prints the port of the server that the variable leads to. */
const ask = (variable: string): string => `psql -XAt "$${variable}" -c 'show port'`;
const READ_REPLICA = `psql -XAt "$REPLICA_DATABASE_URL" -c 'select 1' >/dev/null`;
const EXEC = 'kvctl exec --engine postgres --wait-timeout 100s';
const PRIMARY_UNUSED = 'warning: nothing connected to DATABASE_URL';

let developer: Readonly<Record<string, string>>;
let developerUrl: string;
let developerPort: string;

beforeAll(async () => {
  if (whyNoEngine('postgres') !== '') return;
  for (const each of [developerHome, home]) {
    const port = `${await freePorts(4)}`;
    await succeed(each, 'up', '--engine', 'postgres', '--followers', '0', '--port', port, '--wait-timeout', '100s');
  }
  developer = JSON.parse(await succeed(developerHome, 'env', '-o', 'json')).variables;
  developerUrl = `${developer['DATABASE_URL']}`;
  developerPort = new URL(`${developer['N1_DATABASE_URL']}`).port;
  mkdirSync(join(home.path, 'bin'));
  writeFileSync(join(home.path, 'bin', 'kvctl'), `#!/bin/sh\nexec '${NODE}' '${KVCTL}' "$@"\n`, { mode: 0o755 });
}, 240_000);

beforeEach((ctx) => requireEngine(ctx, 'postgres'));

interface Attempt {
  readonly reached: 'the cluster' | "the developer's server" | 'nothing';
  readonly stderr: string;
}

interface Project {
  readonly files?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  /** A program that the line needs. */
  readonly needs?: string;
}

/** Runs a line in a new project directory. In its files and variables, OTHER stands for the URL of the developer's server. */
async function attempt(ctx: TestContext, shell: string, line: string, { files = {}, env = {}, needs }: Project = {}): Promise<Attempt> {
  for (const program of [shell, needs ?? shell]) if (findInPath(program) === null) ctx.skip(`needs ${program}`);
  const cwd = mkdtempSync(join(home.path, 'project-'));
  const { PGHOST, PGPORT, PGUSER, PGPASSWORD, PGDATABASE } = developer;
  const service = `[dev]\nhost=${PGHOST}\nport=${PGPORT}\nuser=${PGUSER}\npassword=${PGPASSWORD}\ndbname=${PGDATABASE}\n`;
  for (const [name, text] of Object.entries({ '.pg_service.conf': service, ...files }))
    writeFileSync(join(cwd, name), text.replaceAll('OTHER', developerUrl));
  const variables = Object.entries(env).map(([name, value]) => [name, value.replace('OTHER', developerUrl)]);
  const environment = home.env({
    PATH: `${join(home.path, 'bin')}:${process.env['PATH']}`,
    ZDOTDIR: cwd,
    PGSERVICEFILE: join(cwd, '.pg_service.conf'),
    ...Object.fromEntries(variables),
  });
  const { stdout, stderr } = await execa(shell, ['-c', line], { cwd, env: environment, reject: false, stdin: 'ignore' });
  expect(stderr).not.toContain(PGPASSWORD);
  if (!/^\d+$/.test(stdout)) return { reached: 'nothing', stderr };
  return { reached: stdout === developerPort ? "the developer's server" : 'the cluster', stderr };
}

describe('exec', () => {
  const DOTENV = { '.env': 'DATABASE_URL=OTHER\n' };
  const overrideWith = (file: string): string =>
    `Object.assign(process.env, require('node:util').parseEnv(require('node:fs').readFileSync('${file}', 'utf8')));
     require('node:child_process').execSync('sh test.sh', { stdio: 'inherit' });`;
  const TEST = { 'test.sh': `${ask('DATABASE_URL')} && ${READ_REPLICA}` };

  const ROWS: readonly (Project & { readonly way: string; readonly line: string; readonly warning: string })[] = [
    {
      way: 'a Makefile includes .env',
      line: `${EXEC} -- make -s test`,
      files: { ...DOTENV, ...TEST, Makefile: 'include .env\nexport\ntest:\n\tsh test.sh\n' },
      needs: 'make',
      warning: PRIMARY_UNUSED,
    },
    {
      way: 'a loader overrides the environment with .env.test',
      line: `${EXEC} -- '${NODE}' load.cjs`,
      files: { '.env.test': 'DATABASE_URL=OTHER\n', ...TEST, 'load.cjs': overrideWith('.env.test') },
      warning: PRIMARY_UNUSED,
    },
    {
      way: 'a script sources .env',
      line: `${EXEC} -- sh -c 'set -a; . ./.env; sh test.sh'`,
      files: { ...DOTENV, ...TEST },
      warning: PRIMARY_UNUSED,
    },
    {
      way: '.zshenv sets the variable',
      line: `${EXEC} -- zsh test.sh`,
      files: { '.zshenv': 'export DATABASE_URL=OTHER\n', ...TEST },
      needs: 'zsh',
      warning: PRIMARY_UNUSED,
    },
    {
      way: 'the tests have a fixed address, and fail',
      line: `${EXEC} -- sh test.sh`,
      files: { 'test.sh': `URL=OTHER; ${ask('URL')}; exit 1` },
      warning: PRIMARY_UNUSED,
    },
    {
      way: 'the tests have a fixed address, and the cluster has two replicas',
      line: `${EXEC} --followers 2 -- sh test.sh`,
      files: { 'test.sh': `URL=OTHER; ${ask('URL')}` },
      warning: PRIMARY_UNUSED,
    },
    {
      way: 'the tests name a service of libpq',
      line: `${EXEC} -- sh test.sh`,
      files: { '.env': 'PGSERVICE=dev\n', 'test.sh': `set -a; . ./.env; psql -XAt -c 'show port'` },
      warning: PRIMARY_UNUSED,
    },
    {
      way: 'the outer shell inserts its URL',
      line: `${EXEC} -- ${ask('DATABASE_URL')}`,
      env: { DATABASE_URL: 'OTHER' },
      warning: 'warning: argument 2 of the command has the URL of another PostgreSQL server',
    },
  ];

  test.for(ROWS)('warns if $way', async ({ line, warning, ...project }, ctx) => {
    const { reached, stderr } = await attempt(ctx, 'sh', line, project);
    expect(reached, stderr).toBe("the developer's server");
    expect(stderr).toContain(warning);
    expect(stderr).not.toContain('nothing connected to REPLICA_DATABASE_URL');
  });

  test('names a second variable in .env, and an export ends the warning', async (ctx) => {
    // As with dotenv, the environment wins over the file.
    const migration = `: "\${DIRECT_URL=OTHER}"; ${ask('DIRECT_URL')}; psql -XAt -c 'select 1' >/dev/null; ${READ_REPLICA}`;
    const files = { '.env': 'DATABASE_URL=OTHER\nDIRECT_URL="OTHER"\n', 'test.sh': migration };
    const first = await attempt(ctx, 'sh', `${EXEC} -- sh test.sh`, { files });
    expect(first.reached).toBe("the developer's server");
    expect(first.stderr).toContain('warning: DIRECT_URL in .env points to another PostgreSQL server');
    expect(first.stderr).toMatch(/ DATABASE_URL.* REPLICA_DATABASE_URL.*#your-other-databases.*#guard-your-other-databases/s);
    expect(first.stderr).not.toContain('export');

    const remedy = `sh -c 'export DIRECT_URL="$DATABASE_URL"; sh test.sh'`;
    const second = await attempt(ctx, 'sh', `${EXEC} -- ${remedy}`, { files });
    expect(second).toEqual({ reached: 'the cluster', stderr: expect.not.stringContaining('warning') });
  });

  test('does not warn a project that has only DATABASE_URL', async (ctx) => {
    const project = { files: { ...DOTENV, ...TEST }, env: { DATABASE_URL: 'OTHER', PGSERVICE: 'dev' } };
    const result = await attempt(ctx, 'sh', `${EXEC} -- sh test.sh`, project);
    expect(result).toEqual({ reached: 'the cluster', stderr: expect.not.stringContaining('warning') });
  });
});

describe('env', () => {
  const RECOMMENDED = 'eval "$(kvctl env || echo false)"';
  const QUOTED_FORMS = [RECOMMENDED, 'kvctl env >app.env && . ./app.env'];
  const UNQUOTED_FORMS = ['eval $(kvctl env)', '$(kvctl env)', 'export $(kvctl env | xargs)'];
  const SHELLS = ['bash', 'dash', 'zsh'];
  const env = { DATABASE_URL: 'OTHER' };

  const inEachShell = (forms: readonly string[]) => SHELLS.flatMap((shell) => forms.map((form) => ({ shell, form })));

  test.for([...inEachShell([...QUOTED_FORMS, ...UNQUOTED_FORMS]), { shell: 'fish', form: RECOMMENDED }])(
    '$shell reaches the cluster after $form',
    async ({ shell, form }, ctx) => {
      const { reached, stderr } = await attempt(ctx, shell, `${form} && ${ask('DATABASE_URL')}`, { env });
      expect(reached, stderr).toBe('the cluster');
    },
  );

  test.for([...inEachShell(['eval $(kvctl env)']), { shell: 'fish', form: 'eval (kvctl env)' }])(
    '$shell has no empty PGSERVICE after $form, also at the second call',
    async ({ shell, form }, ctx) => {
      const { reached, stderr } = await attempt(ctx, shell, `${form} && ${form} && ! printenv PGSERVICE && psql -XAt -c 'show port'`);
      expect(reached, stderr).toBe('the cluster');
    },
  );

  test.for([...SHELLS, 'fish'])('%s runs a command that follows the output on one line', async (shell, ctx) => {
    const files = { rest: `&& ${ask('DATABASE_URL')}` };
    const { reached, stderr } = await attempt(ctx, shell, `${shell} -c "$(kvctl env | xargs) $(cat rest)"`, { env, files });
    expect(reached, stderr).toBe('the cluster');
  });

  test('make runs the rest of a recipe that begins with the output', async (ctx) => {
    const files = { Makefile: 'test:\n\t@$(shell kvctl env) && sh test.sh\n', 'test.sh': ask('DATABASE_URL') };
    const { reached, stderr } = await attempt(ctx, 'sh', 'make -s test', { env, files, needs: 'make' });
    expect(reached, stderr).toBe('the cluster');
  });

  test.for(inEachShell([...QUOTED_FORMS, ...UNQUOTED_FORMS]))("$shell has the cluster's name after $form", async ({ shell, form }, ctx) => {
    const { reached, stderr } = await attempt(ctx, shell, `${form} && test "$KVCTL_NAME" = default && ${ask('DATABASE_URL')}`);
    expect(reached, stderr).toBe('the cluster');
  });

  test.for(SHELLS)('in %s, saved output unsets a variable that was set later', async (shell, ctx) => {
    const line = `kvctl env >app.env && export PGSERVICE=dev && . ./app.env && psql -XAt -c 'show port'`;
    expect((await attempt(ctx, shell, line)).reached).toBe('the cluster');
  });

  test("Node's --env-file reaches the cluster", async (ctx) => {
    const files = {
      'test.sh': `test "$KVCTL_NAME" = default && ${ask('DATABASE_URL')}`,
      'run.cjs': "require('node:child_process').execSync('sh test.sh', { stdio: 'inherit' })",
    };
    const { reached, stderr } = await attempt(ctx, 'sh', `kvctl env >app.env && '${NODE}' --env-file app.env run.cjs`, { files });
    expect(reached, stderr).toBe('the cluster');
  });

  test("make's include refuses the output, and runs nothing", async (ctx) => {
    const files = { 'test.sh': ask('DATABASE_URL'), Makefile: 'include app.env\ntest:\n\tsh test.sh\n' };
    const { reached } = await attempt(ctx, 'sh', 'kvctl env >app.env && make -s test', { files, env, needs: 'make' });
    expect(reached).toBe('nothing');
  });

  test.for([
    { form: RECOMMENDED, reached: 'the cluster' },
    { form: 'eval $(kvctl env)', reached: "the developer's server" },
  ])('warns of PGSERVICE, with which $form reaches $reached', async ({ form, reached }, ctx) => {
    const result = await attempt(ctx, 'bash', `${form} && psql -XAt -c 'show port'`, { env: { PGSERVICE: 'dev' } });
    expect(result).toEqual({ reached, stderr: expect.stringMatching(/warning: PGSERVICE is set.*\n +unset PGSERVICE/s) });
  });

  test.for([...SHELLS, 'fish'])('%s runs nothing after the recommended line if env fails', async (shell, ctx) => {
    const result = await attempt(ctx, shell, `${RECOMMENDED} && ${ask('DATABASE_URL')}`, { env: { ...env, KVCTL_NAME: 'misspelt' } });
    expect(result).toEqual({ reached: 'nothing', stderr: expect.stringContaining("the shell's variables have not changed") });
  });

  test('names a second variable of the environment, and an export ends the warning', async (ctx) => {
    const project = { env: { DIRECT_URL: 'OTHER' } };
    const first = await attempt(ctx, 'sh', `${RECOMMENDED} && ${ask('DIRECT_URL')}`, project);
    expect(first.reached).toBe("the developer's server");
    expect(first.stderr).toContain('warning: DIRECT_URL in the environment points to another PostgreSQL server');

    const remedy = 'export DIRECT_URL="$DATABASE_URL"';
    const line = `${RECOMMENDED.replace(' ||', ' 2>/dev/null ||')} && ${remedy} && ${RECOMMENDED} && ${ask('DIRECT_URL')}`;
    expect(await attempt(ctx, 'sh', line, project)).toEqual({ reached: 'the cluster', stderr: expect.not.stringContaining('DIRECT_URL') });
  });
});
