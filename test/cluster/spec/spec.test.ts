import { expect, test } from 'vitest';
import { type ClusterSpecInput, describeDifferences, graceSeconds, parseSpec } from '../../../src/cluster/spec/spec.ts';
import { refusalOf } from '../../support/failure-of.ts';

function resolved(input: ClusterSpecInput): object {
  const spec = parseSpec(input);
  return { ...spec, graceSeconds: graceSeconds(spec.settings) };
}

function differencesOf(first: ClusterSpecInput, second: ClusterSpecInput): readonly string[] {
  const spec = parseSpec(first);
  return describeDifferences(spec, spec.port ?? 8006, parseSpec(second));
}

test('options have defaults, and delays that name every follower say how many there are', () => {
  expect(resolved({})).toMatchInlineSnapshot(`
    {
      "delay": "0-1000",
      "followers": 5,
      "graceSeconds": 15,
      "name": "default",
      "port": null,
      "quorum": 3,
      "seed": 10,
      "settings": {},
      "store": "sqlite",
      "target": "local",
    }
  `);
  expect(
    resolved({ followers: 0, port: 65535, seed: 0, target: 'compose', settings: { QUORUM_TIMEOUT_MS: '1001' } }),
  ).toMatchInlineSnapshot(`
    {
      "delay": "0-1000",
      "followers": 0,
      "graceSeconds": 12,
      "name": "default",
      "port": 65535,
      "quorum": 0,
      "seed": 0,
      "settings": {
        "QUORUM_TIMEOUT_MS": "1001",
      },
      "store": "sqlite",
      "target": "compose",
    }
  `);
  expect(resolved({ followers: 31, store: 'memory', delay: ' uniform:0,200 , n2 = constant:50' })).toMatchInlineSnapshot(`
    {
      "delay": "0-200,n2=50",
      "followers": 31,
      "graceSeconds": 15,
      "name": "default",
      "port": null,
      "quorum": 3,
      "seed": 10,
      "settings": {},
      "store": "memory",
      "target": "local",
    }
  `);
  expect(resolved({ delay: 'n3=9,n2=4', port: 1024 })).toMatchInlineSnapshot(`
    {
      "delay": "n3=9,n2=4",
      "followers": 2,
      "graceSeconds": 15,
      "name": "default",
      "port": 1024,
      "quorum": 2,
      "seed": 10,
      "settings": {},
      "store": "sqlite",
      "target": "local",
    }
  `);
  expect(resolved({ delay: '0-10,n2=5,n3=6' })).toMatchInlineSnapshot(`
    {
      "delay": "0-10,n2=5,n3=6",
      "followers": 5,
      "graceSeconds": 15,
      "name": "default",
      "port": null,
      "quorum": 3,
      "seed": 10,
      "settings": {},
      "store": "sqlite",
      "target": "local",
    }
  `);
});

test('a wrong option is refused by its name', () => {
  expect(refusalOf(() => parseSpec({ delay: 'n2=5' }))).toMatchInlineSnapshot(
    `"usage: --delay: expected a delay for every follower, got none for n3, n4, n5, n6: begin with one for all, like 0-1000,n2=5 {"option":"--delay"}"`,
  );
  expect(refusalOf(() => parseSpec({ delay: 'n2=5,n4=6' }))).toMatchInlineSnapshot(
    `"usage: --delay: expected a delay for every follower, got none for n3, n5, n6: begin with one for all, like 0-1000,n2=5,n4=6 {"option":"--delay"}"`,
  );
  expect(refusalOf(() => parseSpec({ delay: 'n2=5,n3=6', followers: 3 }))).toMatchInlineSnapshot(
    `"usage: --delay: expected a delay for every follower, got none for n4: begin with one for all, like 0-1000,n2=5,n3=6 {"option":"--delay"}"`,
  );
  expect(refusalOf(() => parseSpec({ followers: -1 }))).toMatchInlineSnapshot(
    `"usage: --followers: expected an integer from 0 to 31, got -1 {"option":"--followers"}"`,
  );
  expect(refusalOf(() => parseSpec({ quorum: 6 }))).toMatchInlineSnapshot(
    `"usage: --quorum: expected a quorum from 0 to 5 (the number of followers), got 6 {"option":"--quorum"}"`,
  );
  expect(refusalOf(() => parseSpec({ delay: '5-1' }))).toMatchInlineSnapshot(
    `"usage: --delay: expected the smaller delay first, got "5-1" {"option":"--delay"}"`,
  );
  expect(refusalOf(() => parseSpec({ delay: 'n9=5' }))).toMatchInlineSnapshot(
    `"usage: --delay: expected nodes among n1, n2, n3, n4, n5, n6, got "n9" {"option":"--delay"}"`,
  );
  expect(refusalOf(() => parseSpec({ store: 'disk' as never }))).toMatchInlineSnapshot(
    `"usage: --store: expected sqlite or memory, got "disk" {"option":"--store"}"`,
  );
  expect(refusalOf(() => parseSpec({ port: 80 }))).toMatchInlineSnapshot(
    `"usage: --port: expected an integer from 1024 to 65530, got 80 {"option":"--port"}"`,
  );
  expect(refusalOf(() => parseSpec({ seed: 0.5 }))).toMatchInlineSnapshot(
    `"usage: --seed: expected an integer from 0 to 9007199254740991, got 0.5 {"option":"--seed"}"`,
  );
  expect(refusalOf(() => parseSpec({ target: 'swarm' as never }))).toMatchInlineSnapshot(
    `"usage: --target: expected local or compose, got "swarm" {"option":"--target"}"`,
  );
  expect(refusalOf(() => parseSpec({ settings: { PORT: '1' } }))).toMatchInlineSnapshot(
    `"usage: --set: expected REQUEST_TIMEOUT, QUORUM_TIMEOUT_MS, FAIL_EARLY_MS, FAILOVER_MS, RETRANSMIT_MS, LOG_LEVEL, BATCH_MAX, WINDOW, MAX_VALUE_BYTES, ALLOWED_HOSTS, DIALECT or FAULT_INJECTION, got "PORT" {"option":"--set"}"`,
  );
  expect(refusalOf(() => parseSpec({ settings: { WINDOW: '65' } }))).toMatchInlineSnapshot(
    `"usage: --set: WINDOW: expected an integer from 1 to 64, got "65" {"option":"--set","setting":"WINDOW"}"`,
  );
  expect(refusalOf(() => parseSpec({ settings: { QUORUM_TIMEOUT_MS: 'abc' } }))).toMatchInlineSnapshot(
    `"usage: --set: QUORUM_TIMEOUT_MS: expected a number from 1 to 600000, got "abc" {"option":"--set","setting":"QUORUM_TIMEOUT_MS"}"`,
  );
  expect(refusalOf(() => parseSpec({ name: '../x' }))).toMatchInlineSnapshot(
    `"usage: --name: expected 1 to 40 of a-z, 0-9, "-" and "_", beginning with a letter or digit, got "../x"; try "x""`,
  );
  expect(refusalOf(() => parseSpec({ store: 'postgres', followers: 2, settings: { FAILOVER_MS: '1000' } }))).toMatchInlineSnapshot(
    `"usage: --failover: expected none with PostgreSQL: there Patroni does that, which kvctl does not start {"option":"--failover"}"`,
  );
  expect(refusalOf(() => parseSpec({ store: 'redis', followers: 2, settings: { FAILOVER_MS: '1000' } }))).toMatchInlineSnapshot(
    `"usage: --failover: expected none with Redis: there Sentinel does that, which kvctl does not start {"option":"--failover"}"`,
  );
  expect(refusalOf(() => parseSpec({ store: 'etcd', followers: 2, settings: { FAILOVER_MS: '0' } }))).toMatchInlineSnapshot(
    `"usage: --failover: expected an election timeout of etcd from 500ms to 4s, got off: its members always elect a leader {"option":"--failover"}"`,
  );
  expect(refusalOf(() => parseSpec({ store: 'mariadb', followers: 2, settings: { FAILOVER_MS: '1000' } }))).toMatchInlineSnapshot(
    `"usage: --failover: expected none with MariaDB: there MaxScale does that, which kvctl does not start {"option":"--failover"}"`,
  );
});

test('another number of followers is the only difference, if the quorum and the delay were not given', () => {
  expect(differencesOf({ followers: 1, quorum: 1, delay: '0-5' }, { followers: 3 })).toEqual(['followers: it has 1, asked for 3']);
});

test('a second `up` is compared with the first', () => {
  expect(differencesOf({}, { settings: { FAILOVER_MS: '0', BATCH_MAX: '256' }, port: 8006 })).toMatchInlineSnapshot(`[]`);
  expect(differencesOf({ port: 9000 }, {})).toMatchInlineSnapshot(`[]`);
  expect(
    differencesOf({}, { port: 9000, seed: 2, target: 'compose', settings: { FAILOVER_MS: '1000', LOG_LEVEL: 'warn' } }),
  ).toMatchInlineSnapshot(`
    [
      "port: it has 8006, asked for 9000",
      "seed: it has 10, asked for 2",
      "target: it has local, asked for compose",
      "FAILOVER_MS: it has its default, asked for 1000",
      "LOG_LEVEL: it has its default, asked for warn",
    ]
  `);
});
