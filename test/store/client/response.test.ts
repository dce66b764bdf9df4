import { expect, test } from 'vitest';
import { failureOf } from '../../../src/store/client/response.ts';

test('where localhost is only ::1, a refused connection names the address to try', () => {
  const refused = (address: string) => Object.assign(new Error('connect'), { code: 'ECONNREFUSED', address });
  const message = (url: string, address: string) => failureOf({ method: 'GET', url, path: '/kv' }, refused(address)).message;
  expect(message('http://localhost:8000', '::1')).toContain(
    'got connection refused at ::1, the only address of localhost here (try 127.0.0.1).',
  );
  expect(message('http://localhost:8000', '127.0.0.1')).toContain('got connection refused.');
  expect(message('http://db1:8000', '::1')).toContain('got connection refused.');
});
