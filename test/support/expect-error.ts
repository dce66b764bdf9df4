/** Checks the form of error answers. test/docs/readme.test.ts compares the registry of errors with docs/http.md. */
import { expect } from 'vitest';
import { API_ERRORS, type ApiErrorCode } from '../../src/lib/errors.ts';
import type { Answer } from './raw-http.ts';

interface ParsedError {
  readonly error: string;
  readonly message: string;
  readonly definite: boolean;
  readonly detail: Readonly<Record<string, unknown>>;
}

/** Checks status, media type, `definite` and shape for this code. Returns the parsed body. */
export function expectError(answer: Answer, code: ApiErrorCode): ParsedError {
  const { status, definite } = API_ERRORS[code];
  const body = parsed(answer);
  expect({ code: body.error, status: answer.status, definite: body.definite }, answer.text.slice(0, 500)).toEqual({
    code,
    status,
    definite,
  });
  expect(Object.keys(body).join()).toMatch(/^error,message,definite,detail(,finding(,next)?)?$/);
  expect(body.message).toMatch(/^.{10,1000}$/s);
  expect(body.detail).toBeTypeOf('object');
  return body;
}

/** The same for errors that occur only between nodes, which are never definite. */
export function expectRefusal(answer: Answer, code: string): ParsedError {
  const body = parsed(answer);
  expect({ code: body.error, status: answer.status, definite: body.definite }, answer.text.slice(0, 500)).toEqual({
    code,
    status: 409,
    definite: false,
  });
  return body;
}

export function expectOk<T>(answer: Answer): T {
  expect(answer.status, answer.text.slice(0, 500)).toBe(200);
  expect(answer.headers['content-type']).toBe('application/json; charset=utf-8');
  return JSON.parse(answer.text) as T;
}

function parsed(answer: Answer): ParsedError {
  expect(answer.headers['content-type']).toBe('application/json; charset=utf-8');
  return JSON.parse(answer.text) as ParsedError;
}
