import { expect, test } from 'vitest';
import { matchPath } from '../../../../src/store/api/labs/call.ts';

test.each<[string, string, Record<string, string> | null]>([
  ['/kv/{key}', '/kv/a', { key: 'a' }],
  ['/kv/{key}', '/kv/a/b', { key: 'a/b' }],
  ['/kv/{key}', '/kv/', { key: '' }],
  ['/kv/{key}', '/kv/a%2Fb', { key: 'a%2Fb' }],
  ['/kv/{key}', '/kv', null],
  ['/kv/{key}', '/KV/a', null],
  ['/kv/{key}', '//kv/a', null],
  ['/set/{key}/{value}', '/set/a/b/c', { key: 'a', value: 'b/c' }],
  ['/kv/{key}/raw', '/kv/a/raw', { key: 'a' }],
  ['/kv/{key}/raw', '/kv/a/b/raw', null],
  ['/write', '/write', {}],
  ['/write', '/write/', null],
])('paths %s and %s', (template, path, found) => {
  const matched = matchPath(template, path);
  expect(matched === null ? null : Object.fromEntries(matched)).toEqual(found);
});
