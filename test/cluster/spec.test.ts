import { describe, expect, test } from 'vitest';
import { differences, parseSpec } from '../../src/cluster/plan/spec.ts';
import type { KvctlError } from '../../src/lib/errors.ts';

describe('options become a spec', () => {
  test('nothing asked for is the course lab', () => {
    const lab = { followers: 5, quorum: 3, delay: '0-1000', store: 'sqlite' };
    expect(parseSpec({})).toEqual({ ...lab, name: 'default', port: null, seed: 1, target: 'local', settings: {} });
  });

  test.each([
    [0, 0],
    [3, 3],
    [9, 3],
  ])('the quorum of %i followers is %i unless asked for', (followers, quorum) => {
    expect(parseSpec({ followers }).quorum).toBe(quorum);
  });

  test('the same delay in other words is the same delay', () => {
    expect(parseSpec({ delay: ' uniform:0,200 , n2 = constant:50' }).delay).toBe(parseSpec({ delay: '0-200,n2=50' }).delay);
  });

  test.each([
    [{ followers: -1 }, '--followers: expected an integer from 0 to 31, got -1'],
    [{ quorum: 6 }, '--quorum: expected an integer from 0 to 5 (the number of followers), got 6'],
    [{ delay: '5-1' }, '--delay: expected the smaller delay first'],
    [{ delay: 'n9=5' }, '--delay: expected nodes among n1, n2'],
    [{ store: 'disk' }, '--store: expected sqlite or memory, got "disk"'],
    [{ port: 80 }, '--port: expected an integer from 1024 to 65530, got 80'],
    [{ seed: -1 }, '--seed: expected an integer from 0'],
    [{ target: 'swarm' }, '--target: expected local or compose'],
    [{ settings: { PORT: '1' } }, '--set: expected REQUEST_TIMEOUT or'],
    [{ settings: { WINDOW: '65' } }, '--set: WINDOW: expected an integer from 1 to 64, got "65"'],
    [{ settings: { QUORUM_TIMEOUT_MS: 'abc' } }, '--set: QUORUM_TIMEOUT_MS: expected a number from 1 to 600000, got "abc"'],
    [{ name: '../x' }, '--name: expected 1 to 40 of a-z'],
  ])('%j is refused with what was expected and got', (input, message) => {
    const attempt = () => parseSpec(input);
    expect(attempt).toThrow(message);
    expect(attempt).toThrow(expect.objectContaining({ code: 'usage', exitCode: 2 }) as KvctlError);
  });
});

test.each([
  ['postgres', /^--failover: .*Patroni/],
  ['redis', /^--failover: .*Sentinel/],
  ['etcd', /^--failover: .*by themselves/],
])('%s is refused failover with what does that there', (store, message) => {
  expect(() => parseSpec({ store, followers: 2, settings: { FAILOVER_MS: '1000' } })).toThrow(message);
});

describe('two specs differ', () => {
  test('but not by a setting that is given with its default', () => {
    const settings = { FAILOVER_MS: '0', BATCH_MAX: '256' };
    expect(differences(parseSpec({}), null, parseSpec({ settings }))).toEqual([]);
    expect(differences(parseSpec({}), null, parseSpec({ settings: { FAILOVER_MS: '1000' } }))).toEqual([
      'FAILOVER_MS: it has its default, asked for 1000',
    ]);
  });

  const existing = parseSpec({});

  test('not in the port if none was asked for', () => {
    expect(differences(parseSpec({ port: 9000 }), 9000, parseSpec({}))).toEqual([]);
  });

  test('not in the port if the one that was asked for is the one that it found by itself', () => {
    expect(differences(existing, 8006, parseSpec({ port: 8006 }))).toEqual([]);
  });
});

test('delays that name every follower say how many there are', () => {
  const followersFor = (delay: string) => parseSpec({ delay }).followers;
  expect([followersFor('n2=0.4,n3=0.9,n4=12'), followersFor('n3=9,n2=4'), followersFor('0-10,n2=5,n3=6')]).toEqual([3, 2, 5]);
  expect(() => parseSpec({ delay: 'n2=5' })).toThrow(/got none for n3, n4, n5, n6/);
  expect(() => parseSpec({ delay: 'n2=5,n4=6' })).toThrow(/got none for n3, n5, n6/);
  expect(() => parseSpec({ delay: 'n2=5,n3=6', followers: 3 })).toThrow(/got none for n4/);
});
