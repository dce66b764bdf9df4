import { expect, test } from 'vitest';
import { parseEdnFields } from '../../src/history/edn.ts';

test.each([
  ['{:a {} :b #{}}', { a: {}, b: [] }],
  ['{:a {:b #{2 1}} :c #tag{:d 1}}', { a: { b: [1, 2] }, c: { d: 1 } }],
  ['{:a#{1} :b [1#{2}]}', { a: [1], b: [1, [2]] }],
  ['{:a "#{" :b \\} ; {\n}', { a: '#{', b: '}' }],
  ['{:a #_#{1} 2}', { a: 2 }],
])('maps and sets of %j have exactly their own members', (text, fields) => {
  expect(parseEdnFields(text)).toEqual({ ok: true, value: fields });
});
