/** A developer's ~/.my.cnf names another MariaDB. After `kvctl env`, MariaDB's tools reach the cluster, however the output is loaded. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, beforeEach, expect, type TestContext, test } from 'vitest';
import { findInPath } from '../../../../../src/io/find-in-path.ts';
import { succeed } from '../../../../cli/here.ts';
import { KVCTL, NODE } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { sharedHome } from '../../../../e2e/home-per-test.ts';
import { requireEngine, whyNoEngine } from '../../../../support/require.ts';

const developerHome = sharedHome();
const home = sharedHome();
const bin = join(home.path, 'my programs');
const PATH = `${bin}:${process.env['PATH']}`;
const WRAPPED_PATH = `${join(home.path, 'clients')}:${PATH}`;
const ASK = `mariadb -u app -Ne 'select @@port'`;
const LOAD = 'eval "$(kvctl env)"';
const SHELLS = ['bash', 'dash', 'zsh'];

let clusterPort: string;
let developerPort: string;

beforeAll(async () => {
  if (whyNoEngine('mariadb') !== '') return;
  const variables = [];
  for (const each of [developerHome, home]) {
    await succeed(each, 'up', '--engine', 'mariadb', '--followers', '0', '--port', `${await freePorts(4)}`, '--wait-timeout', '100s');
    variables.push(JSON.parse(await succeed(each, 'env', '-o', 'json')).variables);
  }
  [developerPort = '', clusterPort = ''] = variables.map(({ N1_DATABASE_URL }) => new URL(N1_DATABASE_URL).port);
  writeFileSync(join(home.path, '.my.cnf'), `[client]\nhost=127.0.0.1\nport=${developerPort}\npassword=${variables[0].MYSQL_PWD}\n`);
  mkdirSync(bin);
  writeFileSync(join(bin, 'kvctl'), `#!/bin/sh\nexec '${NODE}' '${KVCTL}' "$@"\n`, { mode: 0o755 });
}, 240_000);

beforeEach((ctx) => requireEngine(ctx, 'mariadb'));

/** Returns the lines of stdout. */
async function run(ctx: TestContext, shell: string, line: string): Promise<string[]> {
  if (findInPath(shell) === null) ctx.skip(`needs ${shell}`);
  const { stdout } = await execa(shell, ['-c', line], { cwd: home.path, env: home.env({ HOME: home.path, PATH }), stdin: 'ignore' });
  return stdout.split('\n');
}

const inEachShell = (forms: readonly string[]) => SHELLS.flatMap((shell) => forms.map((form) => ({ shell, form })));

test("without kvctl, the client reaches the developer's server", async (ctx) => {
  expect(await run(ctx, 'sh', ASK)).toEqual([developerPort]);
});

test.for([...inEachShell([LOAD, 'eval $(kvctl env)', '. ./app.env']), { shell: 'fish', form: LOAD }])(
  '$shell has the wrappers once after $form twice',
  async ({ shell, form }, ctx) => {
    const line = `kvctl env >app.env && ${form} && ${form} && ${ASK} && printenv PATH && printenv KVCTL_NAME`;
    expect(await run(ctx, shell, line)).toEqual([clusterPort, WRAPPED_PATH, 'default']);
  },
);

test.for(inEachShell(['$(kvctl env)', 'export $(kvctl env | xargs)']))(
  '$shell keeps its PATH after $form',
  async ({ shell, form }, ctx) => {
    const line = `${form} && mariadb --no-defaults -u app -Ne 'select @@port' && printenv PATH && printenv KVCTL_NAME`;
    expect(await run(ctx, shell, line)).toEqual([clusterPort, PATH, 'default']);
  },
);

test('a wrapper skips those of other state directories, and exec works in a shell that has loaded them', async (ctx) => {
  const exec = `kvctl exec --engine mariadb --followers 0 --wait-timeout 100s -- mariadb -u app -Ne 'select 1'`;
  const line = `${LOAD} && eval "$(KVCTL_HOME='${developerHome.path}' kvctl env)" && ${LOAD} && ${ASK} && ${exec}`;
  expect(await run(ctx, 'sh', line)).toEqual([clusterPort, '1']);
});

test('a wrapper fails if PATH has no other client', async (ctx) => {
  const line = `${LOAD} && mkdir links && ln -s ../clients/mariadb links && PATH="$PWD/clients:$PWD/links" mariadb 2>&1; echo $?`;
  expect(await run(ctx, 'sh', line)).toEqual(['mariadb: command not found', '127']);
});

test('loading the output again puts the wrappers before a client that was added to PATH', async (ctx) => {
  const line = `${LOAD} && PATH="${join(findInPath('mariadb') ?? '', '..')}:$PATH" && ${ASK} && ${LOAD} && ${ASK}`;
  expect(await run(ctx, 'sh', line)).toEqual([developerPort, clusterPort]);
});
