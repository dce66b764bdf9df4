import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { isCondition } from '../../../src/store/api/conditions.ts';
import { Bodies } from '../../../src/store/node/body.ts';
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

test('a compressed body that finds no free memory is refused for now, so that its condition is not dropped', async () => {
  const body = gzipSync('{"if_version":"9.9"}');
  const request = new IncomingMessage(new Socket());
  Object.assign(request, { method: 'DELETE', complete: true, headers: { 'content-encoding': 'gzip', 'content-length': `${body.length}` } });
  request.push(body);
  request.push(null);
  await expect(new Bodies(1).unusedText(request, 1_000)).rejects.toMatchObject({ code: 'overloaded' });
});
