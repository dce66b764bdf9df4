import { isContainer } from '../../lib/deep-json.ts';
import { parseJson } from '../../lib/text.ts';

/**
 * Returns a value that the user has typed as JSON. A text without brackets or quotes gets a type only if it prints as it was typed,
 * because 1.10 may be a version and 7e10 a commit.
 */
export function typedValueText(text: string): string {
  const value = parseJson(text);
  return typeof value === 'string' || isContainer(value) || JSON.stringify(value) === text ? text : JSON.stringify(text);
}
