import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { type AddressSurvey, surveyAddresses } from '../../../src/cluster/admin/other-addresses.ts';
import type { ClusterState } from '../../../src/cluster/state/cluster-state.ts';
import { ENGINES, type StoreName } from '../../../src/store/api/store.ts';

const NONE = { argumentPositions: [], variables: [] };
const VARIABLES = {
  DATABASE_URL: 'postgres://app:secret@127.0.0.1:8006/app',
  REPLICA_DATABASE_URL: 'postgres://app:secret@127.0.0.1:8007/app',
  PGHOST: '127.0.0.1',
  PGPORT: '8006',
  PGUSER: 'app',
};
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'kvctl-test-'));
  vi.spyOn(process, 'cwd').mockReturnValue(directory);
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

/** The cluster has the ports 8000 to 8007. */
function survey(stores: readonly StoreName[], ...command: string[]): AddressSurvey {
  const state = { spec: { store: 'postgres', followers: 1 }, nodes: [{ port: 8000 }, { port: 8001 }] } as unknown as ClusterState;
  return surveyAddresses(state, { stores, variables: VARIABLES, command });
}

function find(store: StoreName, ...command: string[]) {
  const { otherArguments, otherVariables } = survey([store], ...command);
  return { argumentPositions: otherArguments, variables: otherVariables };
}

test.for([
  ['postgres', 'postgresql://dev:secret@localhost/shop', true],
  ['postgres', 'postgresql+psycopg2://localhost/shop', true],
  ['postgres', 'jdbc:postgresql://localhost:5432/shop', true],
  ['postgres', 'postgres://db.example:8006/app', true],
  ['postgres', 'postgres://127.0.0.1:8008/app', true],
  ['postgres', 'postgres://app:secret@127.0.0.1:8007/app', false],
  ['postgres', 'jdbc:postgresql://localhost:8000/app', false],
  ['postgres', 'postgis://localhost/shop', true],
  ['postgres', `postgres://dev@\${PGHOST}:5432/shop`, true],
  ['postgres', `postgres://\${PGUSER}@localhost/shop`, true],
  ['postgres', `postgres://localhost:5432/shop_\${PGPORT}`, true],
  ['postgres', `postgres://db.example:\${PGPORT}/shop`, true],
  ['postgres', `postgres://\${DB_USER}@\${PGHOST}:\${PGPORT:-5432}/app`, false],
  ['postgres', 'postgres://localhost:$PGPORT/app', false],
  ['postgres', `postgresql+psycopg2://\${DATABASE_URL#*://}`, false],
  ['postgres', 'postgres://', false],
  ['postgres', 'redis://localhost', false],
  ['mariadb', 'mysql2://root@localhost/shop', true],
  ['redis', 'rediss://cache.example', true],
  ['etcd', 'http://localhost:2379', false],
  ['sqlite', 'postgres://localhost/shop', false],
] as const)('beside a cluster of %s, %s is another address: %s', ([store, url, isOther]) => {
  vi.stubEnv('SECOND_URL', url);
  const expected = isOther ? { argumentPositions: [1], variables: [{ name: 'SECOND_URL', file: null }] } : NONE;
  expect(find(store, 'client', `--url=${url}`)).toEqual(expected);
});

test('a variable is skipped if kvctl replaces it, if the command assigns it, or if it only mentions a URL', () => {
  writeFileSync(join(directory, '.env'), 'DATABASE_URL=redis://a\nFIRST_URL=redis://a\nSECOND_URL=redis://a\nMESSAGE="use redis://a"');
  expect(find('redis', 'sh', '-c', 'export FIRST_URL=$DATABASE_URL; MY_SECOND_URL=1 npm test').variables).toEqual([
    { name: 'SECOND_URL', file: '.env' },
  ]);
});

test('the variables of single nodes never count, also if the cluster has no such node', () => {
  vi.stubEnv('N3_DATABASE_URL', 'redis://a');
  writeFileSync(join(directory, '.env'), 'N12_DATABASE_URL=redis://a\nMAIN1_DATABASE_URL=redis://a');
  expect(find('redis').variables).toEqual([{ name: 'MAIN1_DATABASE_URL', file: '.env' }]);
});

test('among all engines, the URLs of the three databases count, and no HTTP address', () => {
  writeFileSync(join(directory, '.env'), 'A=postgres://a\nB=mysql://a\nC=redis://a\nD=http://a');
  expect(survey(ENGINES).otherVariables.map(({ name }) => name)).toEqual(['A', 'B', 'C']);
});

test('the user overrides a variable of a file by emptying or assigning it, and not by loading the file into the shell', () => {
  const lines = ['EMPTIED=redis://a', 'EXPORTED=postgres://a', 'ASSIGNED=a', 'NODE_ENV=development', 'CACHE_URL=redis://a', 'OTHER=a'];
  writeFileSync(join(directory, '.env'), lines.join('\n'));
  const shell = { EMPTIED: '', EXPORTED: VARIABLES.DATABASE_URL, NODE_ENV: 'development', CACHE_URL: 'redis://a' };
  for (const [name, value] of Object.entries(shell)) vi.stubEnv(name, value);
  const { overriddenByUser } = survey(['postgres'], 'sh', '-c', 'export ASSIGNED=b CFLAGS=-g; make');
  expect(overriddenByUser).toEqual(['EMPTIED', 'EXPORTED', 'ASSIGNED']);
});

test.for([
  ['postgres://a', true],
  ['$DEVELOPMENT_URL', true],
  ['postgres://localhost:$PGPORT/app', false],
  ['$DATABASE_URL', false],
  ['', false],
] as const)('DATABASE_URL=%s in a file is another one than that of the cluster: %s', ([value, isOther]) => {
  writeFileSync(join(directory, '.env.test'), `DATABASE_URL=${value}`);
  expect(survey(['postgres'])).toMatchObject({ otherVariables: [], databaseUrlFiles: isOther ? ['.env.test'] : [] });
});

test("a URL that a shell builds from kvctl's variable is an address of the cluster", () => {
  expect(find('postgres', 'sh', '-c', `JDBC_URL=jdbc:postgresql://\${DATABASE_URL#*@} mvn test`)).toEqual(NONE);
  expect(find('postgres', 'sh', '-c', `JDBC_URL=jdbc:postgresql://\${OTHER_URL#*@} mvn test`).argumentPositions).toEqual([2]);
});

test.for([
  ['export URL="$DATABASE_URL"; migrate && test', true],
  ['\n  export A="a b" URL=mysql2:$DATABASE_URL\n  migrate | tee log', true],
  ['set -e; export A=1 && export URL="$URL" && test', true],
  ['A=1 URL="$DATABASE_URL" \\\n test "a; b" >log', true],
  ['env URL="$DATABASE_URL" test', true],
  ['URL="$DATABASE_URL" migrate && test', false],
  ['URL="$DATABASE_URL" migrate | test', false],
  ['URL="$DATABASE_URL" test "$(migrate)"', false],
  ['URL="$DATABASE_URL" psql "$URL"', false],
  ['URL="$DATABASE_URL"; test', false],
  ['migrate; export URL="$DATABASE_URL"; test', false],
  ['(export URL="$DATABASE_URL"; migrate); test', false],
  ['export URL="$DATABASE_URL" & test', false],
  ['export NOTE="a URL=b"; test', false],
  ['echo URL=1', false],
] as const)('the script %j assigns URL for all its programs: %s', ([script, isAssigned]) => {
  vi.stubEnv('URL', 'redis://a');
  expect(find('redis', '/bin/sh', '-c', script).variables).toHaveLength(isAssigned ? 0 : 1);
});

test.for([
  ['make test URL=', true],
  ['env A=1 URL= npm test', true],
  ['env npm test URL=', false],
  ['npm test URL=', false],
] as const)('the command %j assigns URL: %s', ([line, isAssigned]) => {
  vi.stubEnv('URL', 'redis://a');
  expect(find('redis', ...line.split(' ')).variables).toHaveLength(isAssigned ? 0 : 1);
});

test('the assignments that the manual shows are not refused', () => {
  const manual = readFileSync(new URL('../../../docs/applications.md', import.meta.url), 'utf8');
  const scripts = Array.from(manual.matchAll(/sh -c '([^']*_URL=[^']*)'/g), ([, script = '']) => script);
  expect(scripts.length).toBeGreaterThan(2);
  for (const script of scripts) {
    const lines = Array.from(script.matchAll(/\b\w+_URL=/g), ([start]) => `${start}postgres://a`);
    writeFileSync(join(directory, '.env'), lines.join('\n'));
    expect(find('postgres', 'sh', '-c', script), script).toEqual(NONE);
  }
});

test('the files are read up to the root of a repository, and outside of one only in the working directory', () => {
  const near = ['.env', '.env.local', '.env.test', '.env.test.local', '.env.testing', 'prisma/.env'];
  const cwd = join(directory, 'repository', 'packages', 'db');
  for (const file of [...near, '../.env.local', '../../prisma/.env', '../../../.env', '.env.production']) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), 'URL=redis://a');
  }
  vi.spyOn(process, 'cwd').mockReturnValue(cwd);
  const files = (): unknown[] => find('redis').variables.map(({ file }) => file?.replaceAll('\\', '/'));
  expect(files()).toEqual(near);
  writeFileSync(join(directory, 'repository', '.git'), 'gitdir: elsewhere');
  expect(files()).toEqual([...near, '../.env.local', '../../prisma/.env']);
});

test.for([
  'DSN= \nURL=redis://a',
  'DSN=\t\r\nURL=redis://a',
  'DSN=\rURL=redis://a',
  'DSN="open\nURL="redis://a"',
  'URL: redis://a',
  '  export URL = "redis://a" # mine',
])('URL is found in %j', (text) => {
  writeFileSync(join(directory, '.env'), text);
  expect(find('redis').variables).toEqual([{ name: 'URL', file: '.env' }]);
});

test('the environment wins over the files', () => {
  vi.stubEnv('FIRST_URL', 'redis://127.0.0.1:8006');
  writeFileSync(join(directory, '.env'), 'FIRST_URL=redis://a');
  writeFileSync(join(directory, '.env.test'), "\uFEFFexport SECOND_URL='redis://a'\r\n# THIRD_URL=redis://a\r\nFIRST_URL=redis://a\r\n");
  expect(find('redis').variables).toEqual([{ name: 'SECOND_URL', file: '.env.test' }]);
});

test('a malformed line does not turn a password into a name', () => {
  writeFileSync(join(directory, '.env'), 'redis://:secret@a?next=redis://b\n\0\xff="\n');
  expect(find('redis')).toEqual(NONE);
});

test('of a huge file, only the beginning is read', () => {
  writeFileSync(join(directory, '.env'), `FIRST_URL=redis://a\n${'# comment\n'.repeat(100_000)}LAST_URL=redis://a\n`);
  expect(find('redis').variables).toEqual([{ name: 'FIRST_URL', file: '.env' }]);
});

test('a directory and a named pipe are skipped', () => {
  mkdirSync(join(directory, '.env'));
  execFileSync('mkfifo', [join(directory, '.env.test')]);
  expect(find('redis')).toEqual(NONE);
});

test("another server's URL in the environment stays assigned, whichever file a Makefile includes", () => {
  vi.stubEnv('DIRECT_URL', 'postgres://dev@localhost:5432/dev');
  expect(survey(['postgres'], 'sh', '-c', 'export DIRECT_URL="$DATABASE_URL"; make').overriddenByUser).toEqual(['DIRECT_URL']);
});
