import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { renderRequest } from '../../../../../src/extensions/programs/labs/api/render-request.ts';
import { KvctlError } from '../../../../../src/lib/errors.ts';
import { DIALECTS } from '../../../../../src/store/api/labs/all.ts';
import { matchPath, matchRequest } from '../../../../../src/store/api/labs/call.ts';
import type { DialectCall } from '../../../../../src/store/api/labs/dialect.ts';
import { piecesOf } from '../../../../../src/store/api/labs/template.ts';
import { character } from '../../../../store/api/any-text.ts';

describe('requests', () => {
  const get = (path: string): DialectCall => ({ method: 'GET', path, ok: { status: 200, body: null } });

  test.each([
    ['.', '/kv/%2E'],
    ['..', '/kv/%2E%2E'],
    ['...', '/kv/...'],
    ['?&#%+ ', '/kv/%3F%26%23%25%2B%20'],
    ['ключ', '/kv/%D0%BA%D0%BB%D1%8E%D1%87'],
    ['__proto__', '/kv/__proto__'],
    ['', '/kv/'],
  ])('the key %j is %s', (key, target) => {
    expect(renderRequest(get('/kv/{key}'), { key }).target).toBe(target);
  });

  test('words of a path and query stand as they are', () => {
    const call: DialectCall = { ...get('/v1:x/@{key}'), path: '/v1:x/{key}/raw', query: { op: 'get', k: 'id-{key}' } };
    expect(renderRequest(call, { key: 'a b' }).target).toBe('/v1:x/a%20b/raw?op=get&k=id-a%20b');
  });

  test('a key that no path can carry is refused', () => {
    expect(() => renderRequest(get('/kv/{key}'), { key: '\ud800' })).toThrow(KvctlError);
  });
});

const calls = [...DIALECTS.values()].flatMap((dialect) =>
  (['write', 'read', 'remove', 'dump', 'health', 'status', 'setQuorum'] as const).flatMap((name) => {
    const call = dialect[name];
    return call === undefined ? [] : [{ name: `${dialect.name} ${name}`, call }];
  }),
);
const key = fc.string({ unit: character, minLength: 1, maxLength: 200 });
const value = fc.string({ unit: character, maxLength: 200 });

test.each(calls)('a request of $name, rendered, is read as the same again', async ({ call }) => {
  await fc.assert(
    fc.property(key, value, fc.nat(), (someKey, someValue, quorum) => {
      const values = { key: someKey, value: someValue, quorum };
      const { target, body } = renderRequest(call, values);
      const [path = '', query = ''] = target.split('?');
      expect(/^[\x21-\x7e]+$/.test(target)).toBe(true);
      expect(matchPath(call.path, path)).not.toBeNull();
      const found = matchRequest(call, { path, query, body: body ?? '' });
      const named = piecesOf([call.path, call.query ?? null, call.body ?? null]).flatMap((piece) =>
        typeof piece === 'string' ? [] : piece.name,
      );
      expect(found).toEqual(Object.fromEntries(named.map((each) => [each, values[each as keyof typeof values]])));
    }),
    { numRuns: 20 },
  );
});
