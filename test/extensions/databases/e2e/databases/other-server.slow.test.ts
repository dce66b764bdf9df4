/**
 * A developer has a PostgreSQL server beside kvctl's cluster. However the variables are loaded, a command reaches the cluster, or it does
 * not run, or kvctl reports it afterwards.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, beforeEach, describe, expect, type TestContext, test } from 'vitest';
import { findInPath } from '../../../../../src/io/find-in-path.ts';
import { succeed } from '../../../../cli/here.ts';
import { KVCTL, NODE } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { sharedHome } from '../../../../e2e/home-per-test.ts';
import { requireEngine, whyNoEngine } from '../../../../support/require.ts';

const developerHome = sharedHome();
const home = sharedHome();

/** Prints the port of the server that the variable leads to. */
const ask = (variable: string): string => `psql -XAt "$${variable}" -c 'show port'`;
const READ_REPLICA = `psql -XAt "$REPLICA_DATABASE_URL" -c 'select 1' >/dev/null`;
const EXEC = 'kvctl exec --engine postgres --wait-timeout 100s';
const PRIMARY_UNUSED = 'warning: nothing connected to DATABASE_URL';
const CLUSTER_UNUSED = 'so the command may have used the server of DATABASE_URL in .env';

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
  readonly exitCode: number | undefined;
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
  const { exitCode, stdout, stderr } = await execa(shell, ['-c', line], { cwd, env: environment, reject: false, stdin: 'ignore' });
  expect(stderr).not.toContain(PGPASSWORD);
  if (!/^\d+$/.test(stdout)) return { reached: 'nothing', exitCode, stderr };
  return { reached: stdout === developerPort ? "the developer's server" : 'the cluster', exitCode, stderr };
}

/** Returns the commands that an error advises, which it indents. */
const advisedIn = (stderr: string): string[] => stderr.match(/(?<=^ {4}).*/gm) ?? [];

const WITHOUT_WARNING = { reached: 'the cluster', exitCode: 0, stderr: expect.not.stringContaining('warning') };

describe('exec', () => {
  const DOTENV = { '.env': 'DATABASE_URL=OTHER\n' };
  const overrideWith = (file: string): string =>
    `Object.assign(process.env, require('node:util').parseEnv(require('node:fs').readFileSync('${file}', 'utf8')));
     require('node:child_process').execSync('sh ask.sh', { stdio: 'inherit' });`;
  const ASK = { 'ask.sh': ask('DATABASE_URL') };
  const TEST = { 'test.sh': `${ask('DATABASE_URL')} && ${READ_REPLICA}` };

  const ROWS: readonly (Project & { readonly way: string; readonly line: string; readonly code: number; readonly message: string })[] = [
    {
      way: 'a loader overrides the environment with .env.test',
      line: `${EXEC} -- '${NODE}' load.cjs`,
      files: { '.env.test': 'DATABASE_URL=OTHER\n', ...ASK, 'load.cjs': overrideWith('.env.test') },
      code: 125,
      message: `${CLUSTER_UNUSED}.test`,
    },
    {
      way: 'a script sources .env, and fails',
      line: `${EXEC} -- sh -c 'set -a; . ./.env; sh ask.sh; exit 7'`,
      files: { ...DOTENV, ...ASK },
      code: 7,
      message: PRIMARY_UNUSED,
    },
    {
      way: 'a script sources .env, and connects to the replica',
      line: `${EXEC} -- sh -c 'set -a; . ./.env; sh test.sh'`,
      files: { ...DOTENV, ...TEST },
      code: 125,
      message: `nothing connected to DATABASE_URL, ${CLUSTER_UNUSED}`,
    },
    {
      way: 'a script sources a file with a URL that the command has assigned',
      line: `${EXEC} -- sh -c 'export DIRECT_URL="$DATABASE_URL"; . ./.env; sh test.sh'`,
      files: { '.env': 'DIRECT_URL=OTHER\n', 'test.sh': ask('DIRECT_URL') },
      code: 125,
      message:
        'nothing connected to DATABASE_URL, so the command may have used the server of DIRECT_URL in .env\nConnections through N2_DATABASE_URL',
    },
    {
      way: 'the tests have a fixed address, and a file has a login',
      line: `${EXEC} -- sh test.sh`,
      files: { '.env': 'POSTGRES_USER=me\n', 'test.sh': `URL=OTHER; ${ask('URL')}` },
      code: 125,
      message: 'the server of POSTGRES_USER in .env',
    },
    {
      way: 'the tests use only a kept variable',
      line: `${EXEC} --keep-variable QUEUE_URL --keep-variable MAIL_URL -- sh -c 'set -a; . ./.env; sh test.sh'`,
      files: { '.env': 'QUEUE_URL=OTHER\nMAIL_URL=OTHER\n', 'test.sh': ask('QUEUE_URL') },
      code: 0,
      message: PRIMARY_UNUSED,
    },
    {
      way: '.zshenv sets the variable',
      line: `${EXEC} -- zsh test.sh`,
      files: { '.zshenv': 'export DATABASE_URL=OTHER\n', ...TEST },
      needs: 'zsh',
      code: 0,
      message: PRIMARY_UNUSED,
    },
    {
      way: 'the tests have a fixed address, and the cluster has two replicas',
      line: `${EXEC} --followers 2 -- sh test.sh`,
      files: { 'test.sh': `URL=OTHER; ${ask('URL')}` },
      code: 0,
      message: PRIMARY_UNUSED,
    },
    {
      way: 'the tests name a service of libpq',
      line: `${EXEC} -- sh test.sh`,
      files: { '.env': 'PGSERVICE=dev\n', 'test.sh': `set -a; . ./.env; psql -XAt -c 'show port'` },
      code: 0,
      message: PRIMARY_UNUSED,
    },
  ];

  test.for(ROWS)('reports afterwards, and exits with $code, if $way', async ({ line, code, message, ...project }, ctx) => {
    const result = await attempt(ctx, 'sh', line, project);
    expect(result).toEqual({ reached: "the developer's server", exitCode: code, stderr: expect.stringContaining(message) });
    expect(result.stderr).not.toContain('nothing connected to REPLICA_DATABASE_URL');
  });

  test.for([
    { option: '--hold', exitCode: 125, message: `kvctl: nothing connected to REPLICA_DATABASE_URL, ${CLUSTER_UNUSED}` },
    { option: '--delay 0', exitCode: 0, message: 'warning: nothing connected to REPLICA_DATABASE_URL' },
  ])('with $option, exits with $exitCode if only a migration has used the cluster', async ({ option, exitCode, message }, ctx) => {
    const line = `${EXEC} ${option} -- sh -c 'sh ask.sh >/dev/null && . ./.env && sh ask.sh'`;
    const result = await attempt(ctx, 'sh', line, { files: { ...DOTENV, ...ASK } });
    expect(result).toEqual({ reached: "the developer's server", exitCode, stderr: expect.stringContaining(message) });
  });

  test.for(['kvctl kill n2 && kvctl restart n2', 'kvctl promote n2'])(
    'with --hold, a test of `%s` needs no replica',
    async (fault, ctx) => {
      const line = `${EXEC} --hold -- sh -c '{ ${fault}; } >/dev/null 2>&1 && sh ask.sh'`;
      expect(await attempt(ctx, 'sh', line, { files: { ...DOTENV, ...ASK } })).toEqual(WITHOUT_WARNING);
    },
  );

  test('says why an assignment does not count', async (ctx) => {
    const line = `${EXEC} -- bash -euo pipefail -c 'cd . && export DIRECT_URL="$DATABASE_URL"; ${ask('DIRECT_URL').replaceAll("'", '"')}'`;
    const reason = 'The assignment of DIRECT_URL does not count, because a later command runs without it if cd fails';
    const result = await attempt(ctx, 'sh', line, { env: { DIRECT_URL: 'OTHER' } });
    expect(result).toEqual({ reached: 'nothing', exitCode: 125, stderr: expect.stringContaining(reason) });
  });

  test('keeps the exit code 0 if the count of connections is unknown', async (ctx) => {
    const result = await attempt(ctx, 'sh', `${EXEC} -- kvctl down`, { files: DOTENV });
    expect(result).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('nothing connected') });
  });

  test('refuses a second variable, which the user can assign as advised, empty or keep, also in a Makefile', async (ctx) => {
    const files = {
      '.env': 'DATABASE_URL=OTHER\nDIRECT_URL=OTHER\n',
      Makefile: 'include .env\nexport\ntest:\n\tsh test.sh\n',
      'test.sh': `{ [ -z "$DIRECT_URL" ] || ${ask('DIRECT_URL')}; } && ${ask('DATABASE_URL')} >/dev/null && ${READ_REPLICA}`,
    };
    const project = { files, env: { DIRECT_URL: 'OTHER' }, needs: 'make' };
    const refused = await attempt(ctx, 'sh', `${EXEC} -- make -s`, project);
    const finding = 'kvctl: DIRECT_URL in the environment leads to another PostgreSQL server, so the command was not run';
    expect(refused).toEqual({ reached: 'nothing', exitCode: 125, stderr: expect.stringContaining(finding) });

    const results = [];
    const others = ['DIRECT_URL= kvctl exec … -- COMMAND', `kvctl exec … -- sh -c 'export DIRECT_URL="$DIRECT_URL"; COMMAND'`];
    for (const advice of [...advisedIn(refused.stderr), ...others]) {
      const line = advice.replace(/(npx )?kvctl exec …/, EXEC);
      const { reached, exitCode } = await attempt(ctx, 'sh', line.replace('COMMAND', 'make -s'), project);
      results.push([reached, exitCode]);
    }
    expect(results).toEqual([
      ['the cluster', 0],
      ['nothing', 0],
      ["the developer's server", 0],
    ]);
  });

  test('accepts a project that has only DATABASE_URL, in a shell with the variables of a larger cluster', async (ctx) => {
    const project = { files: { ...DOTENV, ...TEST }, env: { DATABASE_URL: 'OTHER', N3_DATABASE_URL: 'OTHER', PGSERVICE: 'dev' } };
    expect(await attempt(ctx, 'sh', `${EXEC} -- sh test.sh`, project)).toEqual(WITHOUT_WARNING);
  });

  test('accepts the URL of a database, and no connection, if --store is chosen', async (ctx) => {
    const project = { files: { '.env': 'DATABASE_URL=OTHER\nDIRECT_URL=OTHER\n' } };
    expect(await attempt(ctx, 'sh', 'kvctl exec --store memory --wait-timeout 100s -- true', project)).toMatchObject({ exitCode: 0 });
  });
});

describe('env', () => {
  const RECOMMENDED = 'eval "$(kvctl env)"';
  const WITH_FALLBACK = 'eval "$(kvctl env || echo false)"';
  const QUOTED_FORMS = [RECOMMENDED, WITH_FALLBACK, 'kvctl env >app.env && . ./app.env'];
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
    expect(result).toMatchObject({ reached, stderr: expect.stringMatching(/warning: PGSERVICE is set.*\n +unset PGSERVICE/s) });
  });

  test.for([...inEachShell([RECOMMENDED, WITH_FALLBACK, 'eval $(kvctl env)']), { shell: 'fish', form: RECOMMENDED }])(
    '$shell runs nothing after $form if env fails',
    async ({ shell, form }, ctx) => {
      const result = await attempt(ctx, shell, `${form} && ${ask('DATABASE_URL')}`, { env: { ...env, KVCTL_NAME: 'misspelt' } });
      expect(result).toEqual({ reached: 'nothing', exitCode: 1, stderr: expect.stringContaining('no cluster "misspelt"') });
    },
  );

  test('refuses further variables, and after its advice the shell reaches the cluster and can load the variables again', async (ctx) => {
    const project = { env: { DIRECT_URL: 'OTHER' }, files: { '.env': 'STAGING_URL=OTHER\n' } };
    const refused = await attempt(ctx, 'sh', `${RECOMMENDED} && ${ask('DIRECT_URL')}`, project);
    const finding = 'DIRECT_URL in the environment and STAGING_URL in .env lead to another PostgreSQL server';
    expect(refused).toEqual({ reached: 'nothing', exitCode: 1, stderr: expect.stringContaining(finding) });

    const advice = advisedIn(refused.stderr).map((command) => command.replace('npx ', ''));
    const line = [...advice, RECOMMENDED, 'test -n "$DIRECT_URL"', ask('DIRECT_URL')].join(' && ');
    expect(await attempt(ctx, 'sh', line, project)).toMatchObject({ reached: 'the cluster', exitCode: 0 });
  });

  test('its advice repeats --keep-variable, and the kept variable stays', async (ctx) => {
    const project = { env: { DIRECT_URL: 'OTHER', QUEUE_URL: 'OTHER' } };
    const { stderr } = await attempt(ctx, 'sh', 'kvctl env --keep-variable QUEUE_URL', project);
    expect(stderr).toContain('this line sends DIRECT_URL to the primary:');
    expect(stderr).toContain('add --keep-variable DIRECT_URL.');
    const line = [...advisedIn(stderr), ask('QUEUE_URL')].join(' && ').replace('npx ', '');
    expect(await attempt(ctx, 'sh', line, project)).toMatchObject({ reached: "the developer's server", exitCode: 0 });
  });

  test('names a connection string that it cannot write, and guesses no line', async (ctx) => {
    const { exitCode, stderr } = await attempt(ctx, 'sh', 'kvctl env', { env: { DB_DSN: 'Server=db;Port=5432' } });
    expect({ exitCode, advised: advisedIn(stderr) }).toEqual({ exitCode: 1, advised: [] });
    expect(stderr).toMatch(/cannot write a value for DB_DSN.*before you assign DB_DSN, add --keep-variable DB_DSN/s);
  });

  test('a variable that kvctl sets cannot be kept', async (ctx) => {
    const result = await attempt(ctx, 'sh', 'kvctl env --keep-variable DATABASE_URL');
    expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('kvctl sets DATABASE_URL itself') });
  });

  test.for(['.psqlrc', 'VERSIONED'])('psql does not follow the \\connect of %s, as under exec', async (file, ctx) => {
    const version = /\d+/.exec((await execa('psql', ['--version'])).stdout)?.[0];
    const files = { [file.replace('VERSIONED', `.psqlrc-${version}`)]: '\\connect OTHER\n', 'test.sh': "psql -qAt -c 'show port'" };
    const reached = async (command: string): Promise<string> =>
      (await attempt(ctx, 'sh', `export PSQLRC="$PWD/.psqlrc"; ${command} sh test.sh`, { files })).reached;
    const ways = [`${RECOMMENDED} && PSQLRC=.psqlrc`, `${RECOMMENDED} && ${RECOMMENDED} &&`, `${EXEC} --followers 0 --`];
    expect(await Promise.all(ways.map(reached))).toEqual(["the developer's server", 'the cluster', 'the cluster']);
  });

  test('psql still reads a start-up file without \\connect', async (ctx) => {
    const line = `export PSQLRC="$PWD/rc"; ${RECOMMENDED} && psql -q -c 'show port'`;
    expect((await attempt(ctx, 'sh', line, { files: { rc: '\\a\n\\t\n' } })).reached).toBe('the cluster');
  });

  test('keeps a variable that is emptied only for kvctl, and does not set MAKEFILES', async (ctx) => {
    const line = `eval "$(QUEUE_URL= kvctl env)" && test -z "$MAKEFILES" && ${ask('QUEUE_URL')}`;
    const { reached } = await attempt(ctx, 'sh', line, { env: { QUEUE_URL: 'OTHER' } });
    expect(reached).toBe("the developer's server");
  });
});
