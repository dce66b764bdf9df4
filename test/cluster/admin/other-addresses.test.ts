import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { findOtherAddresses, type OtherAddresses } from '../../../src/cluster/admin/other-addresses.ts';
import type { ClusterState } from '../../../src/cluster/state/cluster-state.ts';
import type { StoreName } from '../../../src/store/api/store.ts';

const NONE: OtherAddresses = { argumentPositions: [], variables: [] };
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
function find(store: StoreName, ...command: string[]): OtherAddresses {
  const state = { spec: { store, followers: 1 }, nodes: [{ port: 8000 }, { port: 8001 }] } as unknown as ClusterState;
  return findOtherAddresses(state, ['DATABASE_URL'], command);
}

test.for([
  ['postgres', 'postgresql://dev:secret@localhost/shop', true],
  ['postgres', 'postgresql+psycopg2://localhost/shop', true],
  ['postgres', 'jdbc:postgresql://localhost:5432/shop', true],
  ['postgres', 'postgres://db.example:8006/app', true],
  ['postgres', 'postgres://127.0.0.1:8008/app', true],
  ['postgres', 'postgres://app:secret@127.0.0.1:8007/app', false],
  ['postgres', 'jdbc:postgresql://localhost:8000/app', false],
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

test("a URL that a shell builds from kvctl's variable is an address of the cluster", () => {
  expect(find('postgres', 'sh', '-c', `JDBC_URL=jdbc:postgresql://\${DATABASE_URL#*@} mvn test`)).toEqual(NONE);
  expect(find('postgres', 'sh', '-c', `JDBC_URL=jdbc:postgresql://\${OTHER_URL#*@} mvn test`).argumentPositions).toEqual([2]);
});

test('the environment wins over both files', () => {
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
