/**
 * Finds fields that stand beside their section instead of within it. YAML accepts that, and reads the section as empty:
 *
 *     cluster:
 *     followers: 3
 */
import { z } from 'zod';
import type { Path } from '../../io/yaml.ts';

export interface UnindentedFields {
  /** The place of the empty section. */
  readonly section: Path;
  readonly fields: readonly string[];
}

type Schema = z.core.$ZodType;

/** Returns each empty section that is directly followed by fields of its own. */
export function findUnindented(data: unknown, schema: Schema): UnindentedFields[] {
  return findWithin(data, formsOf(schema), []);
}

/** @param forms the alternatives that the schema allows at this place */
function findWithin(data: unknown, forms: readonly Schema[], path: Path): UnindentedFields[] {
  if (typeof data !== 'object' || data === null || forms.length === 0) return [];
  if (Array.isArray(data)) {
    const itemForms = forms.flatMap((form) => (form instanceof z.ZodArray ? formsOf(form.element) : []));
    return data.flatMap((item, index) => findWithin(item, itemForms, [...path, index]));
  }
  const values = data as Readonly<Record<string, unknown>>;
  const names = Object.keys(values);
  return Object.entries(data).flatMap(([name, value], index) => {
    const ofSection = formsOfField(forms, name);
    if (value !== null) return findWithin(value, ofSection, [...path, name]);
    // The section `expect` accepts any name, so its entries are recognised by their lists of thresholds.
    const acceptsAny = ofSection.some((form) => form instanceof z.ZodRecord);
    const isEntry = (field: string): boolean => Array.isArray(values[field]) && formsOfField(forms, field).length === 0;
    const belongsToSection = (field: string): boolean => (acceptsAny ? isEntry(field) : formsOfField(ofSection, field).length > 0);
    const following = names.slice(index + 1);
    const end = following.findIndex((field) => !belongsToSection(field));
    const fields = end === -1 ? following : following.slice(0, end);
    return fields.length === 0 ? [] : [{ section: [...path, name], fields }];
  });
}

function formsOfField(forms: readonly Schema[], name: string): Schema[] {
  return forms.flatMap((form) => (form instanceof z.ZodObject && Object.hasOwn(form.shape, name) ? formsOf(form.shape[name]) : []));
}

/** Returns the alternatives of a schema, without wrappers such as `optional`. */
function formsOf(schema: Schema): Schema[] {
  if (schema instanceof z.ZodUnion) return schema.options.flatMap(formsOf);
  const isWrapper = schema instanceof z.ZodOptional || schema instanceof z.ZodPrefault || schema instanceof z.ZodDefault;
  return isWrapper ? formsOf(schema.unwrap()) : [schema];
}
