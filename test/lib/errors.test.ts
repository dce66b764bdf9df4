/** test/docs/readme.test.ts compares the registry with docs/http.md. */
import { expect, test } from 'vitest';
import { API_ERRORS, type ErrorCode, KvctlError } from '../../src/lib/errors.ts';
import { errorBody } from '../../src/store/api/api.ts';

test('an error of the API carries its status, and says whether the write is certainly off', () => {
  for (const [code, { status, definite }] of Object.entries(API_ERRORS)) {
    const error = new KvctlError(code as ErrorCode, 'expected this, got that', { key: 'a' });
    expect([error.status, error.exitCode]).toEqual([status, 1]);
    expect(errorBody.parse(error.toBody())).toEqual({
      next: [],
      error: code,
      message: 'expected this, got that',
      definite,
      detail: { key: 'a' },
    });
  }
});

test('an error of the command line is never definite, and ends with the exit code of the contract', () => {
  const exitCodes = { usage: 2, not_ready: 4, violation: 3, inconclusive: 5, interrupted: 105, no_cluster: 1, unreachable: 1 };
  for (const [code, exitCode] of Object.entries(exitCodes)) {
    const error = new KvctlError(code as ErrorCode, 'so');
    expect([code, error.exitCode, error.definite]).toEqual([code, exitCode, false]);
  }
});
