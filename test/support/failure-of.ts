import { KvctlError } from '../../src/lib/errors.ts';

/** Returns the KvctlError with which the call must fail. Other errors are thrown on. */
export async function failureOf(call: Promise<unknown>): Promise<KvctlError> {
  const error = await call.then(
    () => new Error('expected the call to fail, but it succeeded'),
    (thrown: unknown) => thrown,
  );
  if (error instanceof KvctlError) return error;
  throw error;
}

/** Returns the code, the message and the details of the error that a call must throw. */
export function refusalOf(call: () => unknown): string {
  try {
    call();
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    const detail = Object.keys(error.detail).length === 0 ? '' : ` ${JSON.stringify(error.detail)}`;
    return `${error.code}: ${error.message}${detail}`;
  }
  throw new Error('expected the call to throw');
}
