import { expect, test } from 'vitest';
import { parseEdnFields } from '../../src/history/edn.ts';

test.each([
  ['{:a {} :b #{}}', { a: {}, b: [] }],
  ['{:a {:b #{2 1}} :c #tag{:d 1}}', { a: { b: [1, 2] }, c: { d: 1 } }],
  ['{:a#{1} :b [1#{2}]}', { a: [1], b: [1, [2]] }],
  ['{:a "#{" :b \\} ; {\n}', { a: '#{', b: '}' }],
  ['{:a #_#{1} 2}', { a: 2 }],
  ['{#_#_:a [1 #_2] :b [#_ #tag {:c ")"} 3 #_\\newline #_##Inf] #_:c}', { b: [3] }],
  ['{:a "#_" :b #tag #_1 2 ; #_\n}', { a: '#_', b: 2 }],
  ['{{:a {[1] 2}} 3}', { '{"a":{"[1]":2}}': 3 }],
])('maps and sets of %j have exactly their own members', (text, fields) => {
  expect(parseEdnFields(text)).toEqual({ ok: true, value: fields });
});
