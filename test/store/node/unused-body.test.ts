import { expect, test } from 'vitest';
import { isCondition } from '../../../src/store/api/conditions.ts';
import { Excerpt } from '../../../src/store/node/unused-body.ts';

test.each([
  ['a=1&if_version=1.2&b', true],
  ['a=1&If-None-Match', true],
  ['last_dry_run=1&dry_runner', false],
])('the excerpt of %s has a condition: %s, whatever the size of the chunks', (text, hasCondition) => {
  for (let size = 1; size <= text.length; size++) {
    const excerpt = new Excerpt();
    for (let at = 0; at < text.length; at += size) excerpt.add(Buffer.from(text.slice(at, at + size)));
    expect(isCondition(excerpt.text), `${size}`).toBe(hasCondition);
  }
});
