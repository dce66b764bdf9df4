import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { ClusterState } from '../../../../src/cluster/state/cluster-state.ts';
import { type AddressSurvey, surveyAddresses } from '../../../../src/extensions/databases/applications/other-addresses.ts';
import { ENGINES, type StoreName } from '../../../../src/store/api/store.ts';

const NONE = { argumentPositions: [], variables: [] };
const VARIABLES = {
  DATABASE_URL: 'postgres://app:secret@127.0.0.1:8006/app',
  REPLICA_DATABASE_URL: 'postgres://app:secret@127.0.0.1:8007/app',
  PGHOST: '127.0.0.1',
  PGPORT: '8006',
  PGUSER: 'app',
  MYSQL_HOST: '127.0.0.1',
  KVCTL_DB_HOST: '127.0.0.1',
  KVCTL_DB_PORT: '8006',
  KVCTL_DB_REPLICA_PORT: '8007',
};
let directory: string;
let kept: readonly string[];

beforeEach(() => {
  kept = [];
  directory = mkdtempSync(join(tmpdir(), 'kvctl-test-'));
  vi.spyOn(process, 'cwd').mockReturnValue(directory);
  // The survey also reads the shell, which may have addresses and logins of its own.
  for (const name of Object.keys(process.env)) if (!/^(?:PATH|SYSTEMROOT)$/i.test(name)) vi.stubEnv(name, undefined);
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true });
});

/** The cluster has the ports 8000 to 8007. */
function survey(stores: readonly StoreName[], ...command: string[]): AddressSurvey {
  const state = { spec: { store: 'postgres', followers: 1 }, nodes: [{ port: 8000 }, { port: 8001 }] } as unknown as ClusterState;
  return surveyAddresses(state, { stores, variables: VARIABLES, command, kept });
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
  const places = isOther ? [{ name: 'DATABASE_URL', file: '.env.test' }] : [];
  expect(survey(['postgres'])).toMatchObject({
    otherVariables: [],
    substitutes: { DATABASE_URL: places, REPLICA_DATABASE_URL: places },
  });
});

test("a URL that a shell builds from kvctl's variable is an address of the cluster", () => {
  expect(find('postgres', 'sh', '-c', `JDBC_URL=jdbc:postgresql://\${DATABASE_URL#*@} mvn test`)).toEqual(NONE);
  expect(find('postgres', 'sh', '-c', `JDBC_URL=jdbc:postgresql://\${OTHER_URL#*@} mvn test`).argumentPositions).toEqual([2]);
});

test.for([
  ['export URL="$DATABASE_URL"; migrate && test', null],
  ['\n  export A="a b" URL=mysql2:$DATABASE_URL\n  migrate | tee log', null],
  ['set -e; export A=1 && export URL="$URL" && test', null],
  ['A=1 URL="$DATABASE_URL" \\\n test "a; b" >log 2>&1', null],
  ['env URL="$DATABASE_URL" test', null],
  ['# it\'s a comment\nexport URL="$DATABASE_URL"; test', null],
  ['cd app; export URL="$DATABASE_URL"; migrate; test', null],
  ['cd app || exit 1; export URL="$DATABASE_URL"; migrate; test', null],
  ['cd app && export URL="$DATABASE_URL" &&\n migrate && test 2>&1 | tee log;', null],
  ['cd app && URL="$DATABASE_URL" test', null],
  ['export URL="app@tcp($KVCTL_DB_HOST:$KVCTL_DB_PORT)/app"; test', null],
  ['export URL="$DATABASE_URL"; cd app && migrate; test', null],
  ['cd app && export URL="$DATABASE_URL"; test', 'after_cd'],
  ['set -e; cd app && export A=1 && export URL="$DATABASE_URL" && migrate\ntest', 'after_cd'],
  ['cd app && export URL="$DATABASE_URL" && migrate || test', 'after_cd'],
  ['cd app && export URL="$DATABASE_URL" && migrate & test', 'after_cd'],
  ['cd app && export URL="$DATABASE_URL" && migrate "$(date)"; test "a"', 'after_cd'],
  ['cd app || export URL="$DATABASE_URL"; test', 'other_syntax'],
  ['cd "$(migrate)"; export URL="$DATABASE_URL"; test', 'other_syntax'],
  ['URL="$DATABASE_URL" migrate && test', 'for_one_program'],
  ['URL="$DATABASE_URL" migrate | test', 'other_syntax'],
  ['URL="$DATABASE_URL" test "$(migrate)"', 'other_syntax'],
  ['URL="$DATABASE_URL" psql "$URL"', 'expanded_before'],
  ['URL="$DATABASE_URL"; test', 'not_exported'],
  ['migrate; export URL="$DATABASE_URL"; test', 'after_program'],
  ['(export URL="$DATABASE_URL"; migrate); test', 'other_syntax'],
  ['export URL="$DATABASE_URL" & test', 'other_syntax'],
  ['echo URL=1', 'only_argument'],
] as const)('the script %j assigns URL for all its programs, or has the flaw %s', ([script, reason]) => {
  vi.stubEnv('URL', 'redis://a');
  expect(survey(['redis'], '/bin/sh', '-c', script)).toMatchObject(
    reason === null ? { otherVariables: [], ignored: [] } : { otherVariables: [{ name: 'URL' }], ignored: [{ name: 'URL', reason }] },
  );
});

test.for([
  ['make|test|URL=', true],
  ['env|A=1|URL=|npm|test', true],
  ['env|npm|test|URL=', false],
  ['npm|test|URL=', false],
  ['sh|-c|export NOTE="a URL=b"; test', false],
  ['bash|-euo|pipefail|-c|export URL=; test', true],
  ['bash|--norc|--rcfile|rc|-e|-O|extglob|+o|history|-lc|export URL=; test', true],
  ['bash|-c|-e|--|export URL=; test', true],
  ['bash|-ceo|pipefail|export URL=; test', true],
  ['bash|--norc|export URL=; test', false],
  ['bash|-e|test.sh|-c|export URL=; test', false],
  ['bash|-c|test|export URL=', false],
] as const)('the command %j assigns URL: %s', ([line, isAssigned]) => {
  vi.stubEnv('URL', 'redis://a');
  expect(find('redis', ...line.split('|')).variables).toHaveLength(isAssigned ? 0 : 1);
});

const writeDotenv = (words: string, file = '.env'): void => writeFileSync(join(directory, file), words.replaceAll(' ', '\n'));
const refusedBy = (store: StoreName, ...command: string[]): string[] => find(store, ...command).variables.map(({ name }) => name);

test.for([
  ['DB_HOST=localhost', 'postgres mariadb'],
  ['TEST_DATABASE_HOST=db.example TEST_DATABASE_PORT=6432', 'postgres mariadb'],
  ['DB_HOST=::1 DB_PORT=5432', 'postgres'],
  ['DB_HOST=127.0.0.1 DB_PORT=3306', 'mariadb'],
  ['DB_HOST=localhost:3306', 'mariadb'],
  ['DB_HOST=localhost DB_PORT=27017', ''],
  ['DB_HOST=/var/run/postgresql', 'postgres mariadb'],
  ['MONGO_DB_HOST=localhost', ''],
  ['POSTGRES_HOST=db POSTGRES_PORT=15432', 'postgres'],
  ['PG_HOST=db', 'postgres'],
  ['PGADMIN_HOST=localhost', ''],
  ['MYSQL_HOST=db MYSQL_PORT=3306', 'mariadb'],
  ['MYSQL_HOST=db', 'mariadb'],
  ['MYSQL_HOST=db MYSQL_TCP_PORT=3306', ''],
  ['REDIS_HOST=127.0.0.1', 'redis'],
  ['CACHE_HOST=cache CACHE_PORT=6379', 'redis'],
  ['SMTP_HOST=localhost SMTP_PORT=25', ''],
  ['FORWARD_DB_PORT=3306 DB_PORT=5432 REDIS_PORT=6379', ''],
  ['MYSQL_ROOT_HOST=% MARIADB_ROOT_HOST=172.%', ''],
  ['DB_HOST= DB_PORT=5432', ''],
  ['DB_HOST=https://db.example', ''],
  ['DB_HOST=localhost DB_PORT=8006', ''],
  ['DB_HOST=db.example DB_PORT=8006', 'postgres mariadb'],
  [`DB_HOST=\${KVCTL_DB_HOST} DB_PORT=$KVCTL_DB_PORT`, ''],
  ['KVCTL_DB_HOST=127.0.0.1 KVCTL_DB_PORT=9006', ''],
] as const)('%s is an address of: %s', ([words, engines]) => {
  writeDotenv(words);
  expect((['postgres', 'mariadb', 'redis', 'etcd'] as const).filter((engine) => refusedBy(engine).length > 0).join(' ')).toBe(engines);
});

/** The values of the line, with `KVCTL_DB_` left out. */
const lineOf = (store: StoreName): string =>
  Array.from(survey([store]).assignments.values, ([name, value]) => `${name}=${value.replaceAll('KVCTL_DB_', '')}`).join(' ');
const SQL = 'postgres mariadb';

// A row has the lines of .env, the databases that refuse them, the refused variables, and the suggested line.
test.for([
  ['POSTGRES_SERVER=db; POSTGRES_PORT=6000', 'postgres', 'POSTGRES_SERVER', 'POSTGRES_SERVER=$HOST POSTGRES_PORT=$PORT'],
  ['DB_HOSTNAME=db; DB_PORT=6000; PORT=3000', SQL, 'DB_HOSTNAME', 'DB_HOSTNAME=$HOST DB_PORT=$PORT'],
  ['DB_HOST=db; PORT=5432; FORWARD_DB_PORT=5432', SQL, 'DB_HOST', 'DB_HOST=$HOST DB_PORT=$PORT'],
  ['APP_DB_HOST=db; APP_PORT=3000; APP_NAME=shop', SQL, 'APP_DB_HOST', 'APP_DB_HOST=$HOST APP_DB_PORT=$PORT'],
  ['HOST_DB=db; PORT_DB=3306; USER_DB=me; NAME_DB=a', 'mariadb', 'HOST_DB', 'HOST_DB=$HOST PORT_DB=$PORT USER_DB=$USER NAME_DB=$NAME'],
  ['DBHOST=db; DBPORT=6000; DBPASS=a; DBNAME=a', SQL, 'DBHOST', 'DBHOST=$HOST DBPORT=$PORT DBPASS=$PASSWORD DBNAME=$NAME'],
  ['db_host_name=db; db_user_name=me', SQL, 'db_host_name', 'db_host_name=$HOST db_port=$PORT db_user_name=$USER'],
  ['SQL_HOST=db; SQL_ENGINE=django.db.backends.postgresql', 'postgres', 'SQL_HOST', 'SQL_HOST=$HOST SQL_PORT=$PORT'],
  ['TYPEORM_HOST=db; TYPEORM_CONNECTION=mysql; TYPEORM_PORT=6000', 'mariadb', 'TYPEORM_HOST', 'TYPEORM_HOST=$HOST TYPEORM_PORT=$PORT'],
  ['DB_HOST=db; DB_CONNECTION=pgsql', 'postgres', 'DB_HOST', 'DB_HOST=$HOST DB_PORT=$PORT'],
  ['DB_HOST=db; DB_CONNECTION=sqlite', SQL, 'DB_HOST', 'DB_HOST=$HOST DB_PORT=$PORT'],
  ['DB_HOST_TEST=db; DB_PORT_TEST=6000; DB_PORT=6001', SQL, 'DB_HOST_TEST', 'DB_HOST_TEST=$HOST DB_PORT_TEST=$PORT'],
  [
    'USER_DB_HOST=db; DB_PORT=6000; USER_DB_PORT=6001; USER_DB_NAME=a; DB_USER_PASSWORD=a',
    SQL,
    'USER_DB_HOST',
    'USER_DB_HOST=$HOST USER_DB_PORT=$PORT DB_USER_PASSWORD=$PASSWORD USER_DB_NAME=$NAME',
  ],
  ['DB_SERVER_HOST=db; DB_PORT=6000; DB_SERVER_PORT=6001', SQL, 'DB_SERVER_HOST', 'DB_SERVER_HOST=$HOST DB_SERVER_PORT=$PORT'],
  ['BACKEND_HOST=db; BACKEND_PORT=5432', 'postgres', 'BACKEND_HOST', 'BACKEND_HOST=$HOST BACKEND_PORT=$PORT'],
  ['REDIS_ADDRESS=cache:6380', 'redis', 'REDIS_ADDRESS', 'REDIS_ADDRESS=$HOST:$PORT'],
  ['CACHE_ADDR=:6379', 'redis', 'CACHE_ADDR', 'CACHE_ADDR=$HOST:$PORT'],
  ['REDIS_URI=cache:6379', 'redis', 'REDIS_URI', 'REDIS_URI=$HOST:$PORT'],
  ['VECTOR_DB_HOST=db; VECTOR_DB_PORT=6333', SQL, 'VECTOR_DB_HOST', 'VECTOR_DB_HOST=$HOST VECTOR_DB_PORT=$PORT'],
  [
    'DB_HOST=db; DB_PORT=5432; POSTGRES_USER=me; POSTGRES_PASSWORD=a; POSTGRES_DB=a; MYSQL_USER=me; MAIL_USER=me',
    'postgres',
    'DB_HOST',
    'DB_HOST=$HOST DB_PORT=$PORT POSTGRES_USER=$USER POSTGRES_PASSWORD=$PASSWORD POSTGRES_DB=$NAME',
  ],
  ['POSTGRES_HOST=db; DB_PORT=5432', 'postgres', 'POSTGRES_HOST', 'POSTGRES_HOST=$HOST DB_PORT=$PORT'],
  ['POSTGRES_HOST=db; DB_PORT=3306; DB_USER=me', 'postgres', 'POSTGRES_HOST', 'POSTGRES_HOST=$HOST POSTGRES_PORT=$PORT'],
  [
    'DB_HOST_WRITE=a; DB_HOST_READ=b; DB_PORT=3306',
    'mariadb',
    'DB_HOST_READ DB_HOST_WRITE',
    'DB_HOST_WRITE=$HOST DB_PORT=$PORT DB_HOST_READ=$HOST DB_PORT_READ=$REPLICA_PORT',
  ],
  ['REDIS_SLAVE_HOST=a; REDIS_SLAVE_PORT=6380', 'redis', 'REDIS_SLAVE_HOST', 'REDIS_SLAVE_HOST=$HOST REDIS_SLAVE_PORT=$REPLICA_PORT'],
  ['DB_RO_HOST=a; DB_RO_PORT=6000', SQL, 'DB_RO_HOST', 'DB_RO_HOST=$HOST DB_RO_PORT=$REPLICA_PORT'],
  ['STANDBY_URL=postgres://a', 'postgres', 'STANDBY_URL', 'STANDBY_URL=$REPLICA_DATABASE_URL'],
  ['DB_SECONDARY_SERVER=a:6000', SQL, 'DB_SECONDARY_SERVER', 'DB_SECONDARY_SERVER=$HOST:$REPLICA_PORT'],
  ['DB_HOST=db; DB_PORT=3306; DB_SOCKET=/run/a.sock', 'mariadb', 'DB_HOST DB_SOCKET', 'DB_HOST=$HOST DB_PORT=$PORT DB_SOCKET='],
  ['REDIS_SOCKET_PATH=/run/a.sock', 'redis', 'REDIS_SOCKET_PATH', ''],
  ['DB_DSN=host=db port=5432', 'postgres', 'DB_DSN', 'DB_DSN=host=$HOST port=$PORT user=$USER password=$PASSWORD dbname=$NAME'],
  ['STORE=user=me host=db dbname=a', 'postgres', 'STORE', 'STORE=host=$HOST port=$PORT user=$USER password=$PASSWORD dbname=$NAME'],
  ['DB_CONNECTION_STRING=Server=db;Port=6000;Database=a', SQL, 'DB_CONNECTION_STRING', ''],
  ['DSN=mysql:host=db;dbname=a', 'mariadb', 'DSN', ''],
  ['DSN=me:secret@tcp(db:6000)/a', 'mariadb', 'DSN', ''],
  ['DB_URL=db:5432/shop', 'postgres', 'DB_URL', ''],
  ['HOSTNAME=laptop; HOST=0.0.0.0; DB_PORT=5432', '', '', ''],
  ['DBUS_SESSION_BUS_ADDRESS=unix:path=/run/user/1000/bus', '', '', ''],
  ['CI_SERVER_HOST=gitlab.example; CI_SERVER_PORT=443; POSTGRES_PORT=5432', '', '', ''],
  ['MYSQL_ROOT_HOST=%', '', '', ''],
  ['POSTGRES_HOST_AUTH_METHOD=trust', '', '', ''],
  ['DB_SERVER_VERSION=mariadb-10.11', '', '', ''],
  ['DB_HOST_PORT=5432; REDIS_SERVER=1; DB_USE_SOCKET=true', '', '', ''],
  ['DB_URL=mongodb://a; DATABASE_URI=file:./dev.db; TEST_DB_URL=test.sqlite3', '', '', ''],
  ['DB_GHOST=a; REDIS_OBSERVER=a; SMTPHOST=a', '', '', ''],
  ['MONGO_DB_SERVER=a; DB_CONNECTION_STRING=Server=db,1433;Database=a', '', '', ''],
  ['LABELS=host=web1 zone=a', '', '', ''],
  ['DB_DSN=host=127.0.0.1 port=8006', '', '', ''],
] as const)('%s is refused beside: %s', ([lines, engines, names, line]) => {
  writeFileSync(join(directory, '.env'), lines.replaceAll('; ', '\n'));
  for (const engine of ['postgres', 'mariadb', 'redis'] as const) {
    const isRefused = engines.includes(engine);
    expect([refusedBy(engine).sort().join(' '), lineOf(engine)], engine).toEqual(isRefused ? [names, line] : ['', '']);
    const { values, unwritten } = survey([engine]).assignments;
    const script = `export ${Array.from(values, ([name, value]) => `${name}="${value}"`).join(' ')}; test`;
    expect(refusedBy(engine, 'sh', '-c', script), 'after the line').toEqual(unwritten);
    expect(unwritten.join(' ')).toBe(isRefused && line === '' ? names : '');
  }
});

test('the usual variables of a shell pass, also if kvctl replaces none because no database is chosen', () => {
  const shell = {
    HOSTNAME: 'a',
    DBUS_SESSION_BUS_ADDRESS: 'unix:path=/a',
    CI_SERVER_HOST: 'a',
    PGHOST: 'a',
    PGPORT: '5432',
    MYSQL_ROOT_HOST: '%',
  };
  for (const [name, value] of Object.entries(shell)) vi.stubEnv(name, value);
  const state = { spec: { store: 'sqlite', followers: 1 }, nodes: [{ port: 8000 }, { port: 8001 }] } as unknown as ClusterState;
  expect(surveyAddresses(state, { stores: ENGINES, variables: {}, command: [], kept }).otherVariables).toEqual([]);
  expect(survey(ENGINES).otherVariables).toEqual([]);
});

test.for([
  ['DB_SOCKET=', 'DB_SOCKET', 'DB_SOCKET'],
  ['DB_SOCKET= DB_PORT=8006', 'DB_SOCKET', 'DB_SOCKET'],
  ['DB_SOCKET= DB_HOST=127.0.0.1 DB_PORT=8006', '', ''],
  ['DB_HOST=127.0.0.1 DB_PORT=8006', 'DB_SOCKET', ''],
] as const)('an emptied socket needs a host and a port: after %s, %j is refused', ([assignments, refused, emptied]) => {
  writeDotenv('DB_SOCKET=/run/a.sock');
  const verdict = (...command: string[]): string[] => {
    const { otherVariables, ignored } = survey(['mariadb'], ...command);
    return [otherVariables, ignored.filter(({ reason }) => reason === 'empty_socket')].map((each) => each.map(({ name }) => name).join());
  };
  expect(verdict('sh', '-c', `export ${assignments}; test`)).toEqual([refused, emptied]);
  for (const [name = '', value] of assignments.split(' ').map((each) => each.split('='))) vi.stubEnv(name, value);
  expect(verdict()).toEqual([refused, emptied]);
});

test.for([
  ['VECTOR_DB_HOST', 'VECTOR_DB_HOST=a VECTOR_DB_PORT=6333 VECTOR_DB_USER=me', ''],
  ['QUEUE_URL', 'QUEUE_URL=postgres://a', ''],
  ['DB_SSH_HOST', 'DB_SSH_HOST=a DB_SSH_USER=me DB_HOST=a DB_PORT=5432 DB_USER=me', 'DB_HOST=$HOST DB_PORT=$PORT DB_USER=$USER'],
  ['POSTGRES_HOST', 'POSTGRES_HOST=a POSTGRES_PORT=5432 POSTGRES_USER=me DB_HOST=a', 'DB_HOST=$HOST DB_PORT=$PORT'],
  ['DB_HOST', 'DB_HOST=a DB_PORT=5432 POSTGRES_USER=me TEST_DB_HOST=a', 'TEST_DB_HOST=$HOST TEST_DB_PORT=$PORT'],
] as const)('a kept %s keeps its port and its login', ([name, words, line]) => {
  writeDotenv(words);
  kept = [name];
  expect(refusedBy('postgres')).not.toContain(name);
  expect(lineOf('postgres')).toBe(line);
  expect(survey(['postgres']).substitutes.DATABASE_URL.map((each) => each.name)).toEqual(refusedBy('postgres'));
});

test.for([
  ['DB_HOST=a DB_USER=me', 'DB_HOST', ''],
  ['DB_HOST=a DB_SLAVE_HOST=a', 'DB_HOST DB_SLAVE_HOST', 'DB_SLAVE_HOST'],
  ['REPLICA_DATABASE_URL=postgres://a', 'REPLICA_DATABASE_URL', 'REPLICA_DATABASE_URL'],
  ['PGHOST=a', 'PGHOST', ''],
  ['DB_SOCKET=/run/a', 'DB_SOCKET', ''],
  ['POSTGRES_DB=a POSTGRES_USER=me', 'POSTGRES_DB POSTGRES_USER', ''],
  ['MYSQL_USER=me MAIL_USER=me DB_PASSWORD= POSTGRES_CONTAINER_NAME=a REDIS_HOST=a N1_DATABASE_URL=postgres://a', '', ''],
  ['DB_HOST=$KVCTL_DB_HOST DB_PORT=$KVCTL_DB_PORT', '', ''],
] as const)('with %s in a file, a command may have used %j for the primary, and %j for the replica', ([words, ...expected]) => {
  writeDotenv(words);
  vi.stubEnv('DATABASE_USER', 'me');
  const { substitutes } = survey(['postgres'], 'env', 'DB_HOST=127.0.0.1', 'DB_PORT=8006', 'test');
  expect(Object.values(substitutes).map((places) => places.map(({ name }) => name).join(' '))).toEqual(expected);
});

test("Laravel's .env is refused only for the database of the cluster", () => {
  writeDotenv(`APP_URL=http://localhost DB_CONNECTION=mysql DB_HOST=127.0.0.1 DB_PORT=3306 DB_DATABASE=laravel DB_USERNAME=root DB_PASSWORD=
    SESSION_DRIVER=database QUEUE_CONNECTION=redis CACHE_STORE=redis MEMCACHED_HOST=127.0.0.1 REDIS_CLIENT=phpredis REDIS_HOST=127.0.0.1
    REDIS_PASSWORD=null REDIS_PORT=6379 MAIL_MAILER=smtp MAIL_HOST=mailpit MAIL_PORT=1025 MAIL_USERNAME=null MAIL_PASSWORD=null PUSHER_HOST=
    PUSHER_PORT=443 VITE_PUSHER_HOST="\${PUSHER_HOST}" REVERB_HOST=localhost REVERB_PORT=8080 FORWARD_DB_PORT=3307`);
  expect([refusedBy('mariadb'), refusedBy('redis'), refusedBy('postgres')]).toEqual([['DB_HOST'], ['REDIS_HOST'], []]);
  const manual = readFileSync(new URL('../../../../docs/applications.md', import.meta.url), 'utf8');
  const [, recipe = ''] = /sh -c '([^']*phpunit)'/.exec(manual) ?? [];
  expect(refusedBy('mariadb', 'sh', '-c', recipe)).toEqual([]);
  for (const [name, value] of survey(['mariadb']).assignments.values) expect(recipe).toContain(`${name}="${value}"`);
});

test('a host and its port may be in different places', () => {
  writeDotenv('CACHE_HOST=localhost');
  writeDotenv('CACHE_PORT=6379', '.env.test');
  expect(find('redis').variables).toEqual([{ name: 'CACHE_HOST', file: '.env' }]);
  vi.stubEnv('CACHE_PORT', '8006');
  expect(find('redis')).toEqual(NONE);
});

test.for([
  ['export DB_HOST="$KVCTL_DB_HOST" DB_PORT="$KVCTL_DB_PORT"; test', 'db', []],
  ['export DB_PORT="$KVCTL_DB_PORT"; test', 'localhost', []],
  ['export DB_PORT="$KVCTL_DB_PORT"; test', 'db', ['DB_HOST']],
  ['export DB_HOST="$KVCTL_DB_HOST"; test', 'localhost', ['DB_HOST', 'without_port']],
] as const)('with %j and the host %s, these are refused: %j', ([script, host, expected]) => {
  writeDotenv(`DB_HOST=${host} DB_PORT=5432`);
  const { otherVariables, ignored } = survey(['postgres'], 'sh', '-c', script);
  expect([...otherVariables.map(({ name }) => name), ...ignored.map(({ reason }) => reason)]).toEqual(expected);
});

test('an emptied host is still refused, because a client would use the local server', () => {
  writeDotenv('DB_HOST=localhost');
  vi.stubEnv('DB_HOST', '');
  expect(survey(['postgres'])).toMatchObject({ otherVariables: [{ file: '.env' }], ignored: [{ name: 'DB_HOST', reason: 'empty_host' }] });
});

test.for([
  [['env', 'DB_HOST=', 'DB_PORT=', 'test'], 'empty_host'],
  [['env', 'DB_HOST=', 'test'], 'empty_host'],
  [['make', 'DB_HOST=', 'DB_PORT=8006'], 'empty_host'],
  [['sh', '-c', 'export DB_HOST= DB_PORT=; test'], 'empty_host'],
  [['sh', '-c', 'DB_HOST="" DB_PORT=8006 test'], 'empty_host'],
  [['env', 'DB_HOST=127.0.0.1', 'DB_PORT=8006', 'sh', '-c', "export DB_HOST=''; test"], 'empty_host'],
  [['sh', '-c', 'export DB_HOST="$KVCTL_DB_HOST" DB_PORT=; test'], 'without_port'],
] as const)('%j empties a host or a port, and is refused with the reason %s', ([command, reason]) => {
  writeDotenv('DB_HOST=localhost DB_PORT=5432');
  expect(survey(['postgres'], ...command)).toMatchObject({ otherVariables: [{ name: 'DB_HOST' }], ignored: [{ name: 'DB_HOST', reason }] });
});

test('a command may empty a URL and the host of another kind of server, and may assign a host that it has emptied', () => {
  writeDotenv('DB_HOST=localhost DB_PORT=5432 SMTP_HOST=mail DIRECT_URL=postgres://a');
  const script = 'export DB_HOST= SMTP_HOST= DIRECT_URL=; export DB_HOST="$KVCTL_DB_HOST" DB_PORT="$KVCTL_DB_PORT"; test';
  expect(survey(['postgres'], 'sh', '-c', script)).toMatchObject({
    otherVariables: [],
    overriddenByUser: ['DB_HOST', 'DB_PORT', 'SMTP_HOST', 'DIRECT_URL'],
  });
});

test("the shell's MYSQL_HOST, which kvctl replaces, counts only with MYSQL_PORT", () => {
  vi.stubEnv('MYSQL_HOST', '127.0.0.1');
  writeDotenv('MYSQL_PORT=3306');
  expect(refusedBy('mariadb')).toEqual([]);
  vi.stubEnv('MYSQL_PORT', '3306');
  expect(refusedBy('mariadb')).toEqual(['MYSQL_HOST']);
});

test.for([
  ['postgres', 'DIRECT_URL=postgres://a', '$DATABASE_URL'],
  ['postgres', 'READ_REPLICA_URL=postgres://a', '$REPLICA_DATABASE_URL'],
  ['postgres', 'THREAD_URL=postgres://a', '$DATABASE_URL'],
  ['postgres', 'READ_WRITE_URL=postgres://a', '$DATABASE_URL'],
  ['postgres', 'READER_URL=postgresql+asyncpg://a', `postgresql+asyncpg:\${REPLICA_DATABASE_URL#*:}`],
  ['mariadb', 'URL=mysql2://a', `mysql2:\${DATABASE_URL#*:}`],
  [
    'mariadb',
    'URL=jdbc:mariadb://a',
    'jdbc:mariadb://$KVCTL_DB_HOST:$KVCTL_DB_PORT/$KVCTL_DB_NAME?user=$KVCTL_DB_USER&password=$KVCTL_DB_PASSWORD',
  ],
  ['redis', 'URL=rediss://a', '$DATABASE_URL'],
  ['mariadb', 'DB_HOST=localhost:3306', '$KVCTL_DB_HOST:$KVCTL_DB_PORT'],
] as const)('beside %s, %s gets %s, which is then accepted', ([store, line, value]) => {
  writeDotenv(line);
  const name = line.replace(/=.*/, '');
  expect([...survey([store]).assignments.values]).toEqual([[name, value]]);
  expect(find(store, 'sh', '-c', `export ${name}="${value}"; test`)).toEqual(NONE);
});

test('a host gets its port, and the variables that the project has for the login and the database', () => {
  writeDotenv('DB_HOST=a DB_PORT=5432 DB_USER=a DB_NAME=a DB_POOL=5 DB_READ_HOST=a');
  expect(survey(['postgres']).assignments).toEqual({
    values: new Map([
      ['DB_HOST', '$KVCTL_DB_HOST'],
      ['DB_PORT', '$KVCTL_DB_PORT'],
      ['DB_USER', '$KVCTL_DB_USER'],
      ['DB_NAME', '$KVCTL_DB_NAME'],
      ['DB_READ_HOST', '$KVCTL_DB_HOST'],
      ['DB_READ_PORT', '$KVCTL_DB_REPLICA_PORT'],
    ]),
    toPrimary: ['DB_HOST'],
    toReplica: ['DB_READ_HOST'],
    unwritten: [],
    newPorts: [],
    newReplicaPorts: ['DB_READ_PORT'],
    lacking: ['password'],
    needsAdmin: false,
  });
});

test('a Makefile may not replace the parts of an address that the shell has pointed to the cluster', () => {
  writeDotenv('DB_HOST=db DB_PORT=5432 DB_USER=me DB_POOL=5');
  for (const [name, value] of Object.entries({ DB_HOST: 'localhost', DB_PORT: '8006', DB_USER: 'app', DB_POOL: '5' }))
    vi.stubEnv(name, value);
  expect(survey(['postgres'])).toMatchObject({ otherVariables: [], overriddenByUser: ['DB_HOST', 'DB_PORT', 'DB_USER'] });
});

test('the assignments that the manual shows are not refused', () => {
  const manual = readFileSync(new URL('../../../../docs/applications.md', import.meta.url), 'utf8');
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
