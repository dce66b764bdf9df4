/** The refusal of stored data that a newer kvctl has written. It is the same for every kind of file. */
import { KvctlError } from './errors.ts';

/** Such a file is intact, so the message never advises removing or replacing it. */
export function describeNewerFormat(path: string, found: number, supported: number): string {
  return `${path} has format ${found}, and this kvctl reads formats up to ${supported}: use the newer kvctl that wrote it`;
}

export function newerFormatError(path: string, found: number, supported: number): KvctlError {
  return new KvctlError('io', describeNewerFormat(path, found, supported));
}
