import { expect, test } from 'vitest';
import { pagePort } from '../../../src/extensions/pages/page-port.ts';

test('a page gets no port that browsers block', () => {
  expect(pagePort('8080')).toBe(8_080);
  for (const port of ['6000', '6667', '10080'])
    expect(() => pagePort(port)).toThrow(`expected a port that browsers open, got ${port}, which they block`);
  expect(() => pagePort('80')).toThrow('expected a whole number from 1024 to 65535');
});
