/** Reads the text of ~/.pgpass as libpq does. Source: the manual of PostgreSQL, "The Password File". */

/** Returns the password of the first line that matches host, port, database and user; an empty text if there is none. */
export function passwordIn(text: string, wanted: readonly (string | undefined)[]): string {
  for (const line of text.split(/\r?\n/)) {
    // A backslash escapes a colon or backslash within a field.
    const fields = [...line.matchAll(/((?:\\.?|[^:\\])*):?/g)].map(([, field = '']) => field.replace(/\\(.)/g, '$1'));
    if (!line.startsWith('#') && wanted.every((own, i) => fields[i] === '*' || fields[i] === own)) return fields[4] ?? '';
  }
  return '';
}
