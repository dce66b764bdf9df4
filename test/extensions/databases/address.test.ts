import { expect, test } from 'vitest';
import { parseAddress, withoutPassword } from '../../../src/extensions/databases/address.ts';

test.each([
  ['postgres://bench:s%2Fcret@db1.internal/test?sslmode=require', 's/cret', 'postgres://bench@db1.internal/test?sslmode=require'],
  ['postgresql://[::1]:5433/test', null, 'postgresql://[::1]:5433/test'],
  ['postgres://bench@db1/test?password=s3&connect_timeout=5', null, 'postgres://bench@db1/test?connect_timeout=5'],
  ['postgres://bench:scret@/test?host=%2Frun', 'scret', 'postgres://bench@/test?host=%2Frun'],
  ['redis://:s%40cret@cache1', 's@cret', 'redis://cache1'],
  ['redis://scret@cache1', 'scret', 'redis://cache1'],
  ['https://root:scret@etcd1:2379', 'scret', 'https://root@etcd1:2379/'],
])('%s has a password that is not shown', (text, password, shown) => {
  expect(parseAddress(text)).toMatchObject({ ok: true, value: { password, shown } });
  expect(withoutPassword(text)).toBe(shown);
});

test('the refusal of a text that is not a URL has an example of each database', () => {
  expect(parseAddress('db1')).toMatchObject({
    message: expect.stringMatching(/like postgres:.*, redis:.*, http:.* or mysql:.*, with \/ \? # %/),
  });
});

test.each([
  'postgres://bench:12/scret@db1/test',
  'postgres://bench:12?scret@db1/test',
  'postgres://bench:12#scret@db1/test',
  'postgres://bench:scret/12@db1/test',
  'postgres://bench:scret%@db1/test',
  'postgres://db1,scret/test',
  'postgres://db1/test?secret=scret',
  'postgres://db1:5432,scret:5432/test',
  'mongodb://bench:scret@db1/test',
  'bench:scret@db1',
])('%s is refused, and nothing of it is repeated', (text) => {
  const parsed = parseAddress(text);
  expect(parsed).toMatchObject({ ok: false, message: expect.stringMatching(/^expected /) });
  expect(JSON.stringify(parsed)).not.toContain('scret');
  expect(withoutPassword(text)).not.toContain('scret');
});
