import { expect, test } from 'vitest';
import { curlOf } from '../../../../../src/extensions/programs/labs/api/exchange.ts';

test('a path with a quote stays text in the command for a shortened body', () => {
  const row = { method: 'POST', url: "http://leader/it's", body: 'x… (70000 characters)', content_type: 'application/json' } as const;
  expect(curlOf(row)).toBe(String.raw`echo 'a POST to /it'\''s with a body of 70000 characters'`);
});
