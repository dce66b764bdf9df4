/** Which fields of a record are its key and its value in `put --from`, and what to type if a file has other fields. */
import { host } from '../../io/host/host.ts';
import { commandLine } from '../../lib/suggested-command.ts';
import { jsonStart, list, visible } from '../../lib/text.ts';

export interface FieldOptions {
  readonly keyField?: string;
  readonly valueField?: string;
}

export interface Fields {
  readonly key: string;
  /** Null if the value is the whole record. */
  readonly value: string | null;
  /** True if an option names a field. */
  readonly areNamed: boolean;
}

const MAX_NAMED_FIELDS = 20;
const MAX_NAME_LENGTH = 40;
/** In a larger object, one name like `key` is chance: the currencies include KES. */
const MAX_RECORD_FIELDS = 10;
const ABBREVIATIONS = { key: ['k'], value: ['v', 'val'] };

export function fieldsOf({ keyField, valueField }: FieldOptions): Fields {
  const value = valueField ?? (keyField === undefined ? 'value' : null);
  return { key: keyField ?? 'key', value, areNamed: keyField !== undefined || valueField !== undefined };
}

export function requiredNames({ key, value }: Fields): string[] {
  return value === null ? [key] : [key, value];
}

/** True if an object with these names may be a record, even a misspelt one, and is therefore not read as keys with their values. */
export function mayBeRecord(names: readonly string[]): boolean {
  // A record has one key, so `key1` and `key2` are not misspelt.
  const hasKey = names.includes('key') || names.filter((name) => resembles(name, 'key')).length === 1;
  const hasValue = names.some((name) => resembles(name, 'value'));
  return names.length > MAX_RECORD_FIELDS ? hasKey && hasValue : hasKey || hasValue;
}

/** True if the name differs from the word only by case, by the order of its letters, or by one letter. */
function resembles(name: string, word: 'key' | 'value'): boolean {
  const typed = name.trim().toLowerCase();
  if (typed.length > word.length + 1) return false;
  const sorted = (text: string): string => [...text].sort().join('');
  if (ABBREVIATIONS[word].includes(typed) || sorted(typed) === sorted(word)) return true;
  return [...`${word} `].some((_, index) => {
    const [shortTyped, shortWord] = [typed, word].map((text) => text.slice(0, index) + text.slice(index + 1));
    return shortTyped === word || shortWord === typed || shortTyped === shortWord;
  });
}

export function listFields(names: readonly string[]): string {
  const shown = names.slice(0, MAX_NAMED_FIELDS).map((name) => jsonStart(name, MAX_NAME_LENGTH));
  return shown.join(', ') + (names.length > shown.length ? ` and ${names.length - shown.length} more` : '');
}

export function expectedFields(fields: Fields): string {
  const names = requiredNames(fields).map((name) => JSON.stringify(name));
  return `the ${names.length === 1 ? 'field' : 'fields'} ${list(names)}`;
}

export function describeMissingFields(fields: Fields, found: readonly string[]): string {
  return `expected ${expectedFields(fields)}, got ${listFields(found) || 'none'}`;
}

/** Returns the lines that suggest a command for records with these fields, each after a line feed. */
export function adviseFields(file: string, fields: Fields, found: readonly string[]): string {
  const names = found.filter((name) => name.length <= MAX_NAME_LENGTH && name === visible(name));
  const named = (wanted: string | null): string | undefined => names.find((name) => name.toLowerCase() === wanted?.toLowerCase());
  const likelyValue = named(fields.value) ?? names.find((name) => resembles(name, 'value'));
  const others = names.filter((name) => name !== likelyValue);
  const key = named(fields.key) ?? others.find((name) => resembles(name, 'key')) ?? named('id') ?? named('code') ?? others[0];
  if (key === undefined) return '';
  const command = commandLine(`put --from ${host.quoteForShell(file)} --key-field ${host.quoteForShell(key)}`);
  const value = likelyValue ?? (found.length === 2 ? others.find((name) => name !== key) : undefined);
  if (value === undefined) return `\nname the field of the key; without --value-field, the value is the record:\n  ${command}`;
  return `\nname the fields of the key and the value:\n  ${command} --value-field ${host.quoteForShell(value)}`;
}
