/** Builds documents whose optional fields must be absent, and not undefined. */

/** Returns the fields that have a value, in their order: `{ a: 1, b: undefined, c: null }` becomes `{ a: 1, c: null }`. */
export function omitUndefined<Fields extends object>(fields: { [Name in keyof Fields]: Fields[Name] | undefined }): Fields {
  const entries = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as Fields;
}

/** Returns the value of an optional field that is either `true` or absent. */
export function trueOrAbsent(condition: boolean | null | undefined): true | undefined {
  return condition ? true : undefined;
}
