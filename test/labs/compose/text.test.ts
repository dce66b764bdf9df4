/** What an author wrote as text stays text, whichever version of YAML reads it. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { formatComposeFile, parseResolved } from '../../../src/labs/compose/text.ts';

const TEXTS = ['', ...'yes no on off 12:30 1_000 10:00:00 2026-12-20 0755 0x1f 1e3 1.10 ~ null true 5$$'.split(' ')];

test('texts reach Compose as the author wrote them', () => {
  const text = formatComposeFile({ services: { a: { environment: TEXTS } } });
  for (const version of ['1.1', '1.2'] as const) expect(parse(text, { version })).toEqual({ services: { a: { environment: TEXTS } } });
});

test('what Compose prints without quotes is a number only if it is one in every version', () => {
  // As docker-compose 1.29 prints it.
  const text = "a: 1e3\nb: 8000\nc: '8000'\nd: 0.5\ne: 1.10\nf: true\ng: null\nh: 'yes'\ni: -1\nj: 012\n";
  expect(parseResolved(text)).toEqual({ a: '1e3', b: 8000, c: '8000', d: 0.5, e: '1.10', f: true, g: null, h: 'yes', i: -1, j: '012' });
});
