/**
 * Parses a mapping file: what kvctl otherwise detects of a user's program, as YAML or JSON. Every part is optional.
 *
 * The file may be a student's. It has only names of services and variables, and requests without a host.
 *
 * An unknown field, or a placeholder that is missing or in a wrong place, is an error with its path and line. If a misspelt field were
 * ignored, `kvctl check` would test another API than the user meant.
 */
import { lstatSync } from 'node:fs';
import { join, relative } from 'node:path';
import { stringify } from 'yaml';
import { z } from 'zod';
import { readFileWithin, textOf } from '../../../../io/incoming.ts';
import { expectedBy, formatPath, type Path, readYaml } from '../../../../io/yaml.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { fail, ok, type Result } from '../../../../lib/result.ts';
import { jsonStart, visible } from '../../../../lib/text.ts';
import type { Mapping } from '../../../../store/api/labs/dialect.ts';

/** The name of the mapping file in a submission. */
export const MAPPING_FILE = 'kvctl-mapping.yaml';
const MAX_BYTES = 2 ** 20;

/** The services of the Compose file, and the environment variables of its leader. */
export interface ComposeNames {
  readonly leader?: string;
  readonly followers?: readonly string[];
  /** Null if no variable sets the quorum. */
  readonly quorum?: string | null;
  /** `min` and `max` are the same variable if it holds a range, like `0-1000`. */
  readonly delay?: { readonly min: string; readonly max: string; readonly unit?: 'ms' | 's' | 'us' | 'ns' };
}

export type MappingParts = ComposeNames & Partial<Mapping>;

export interface MappingFile {
  /** The argument of --mapping, or the path in the submission. */
  readonly name: string;
  readonly parts: MappingParts;
}

/** YAML takes `page: 1` for a number. Fractions need quotes, because 1.10 would become 1.1. */
const asText = (value: unknown): unknown => (Number.isInteger(value) || typeof value === 'boolean' ? `${value}` : value);

const call = z.strictObject({
  method: z.preprocess((method) => (typeof method === 'string' ? method.toUpperCase() : method), z.enum(['GET', 'PUT', 'POST', 'DELETE'])),
  path: z
    .string()
    .regex(/^\/[^?#\s]*$/, 'expected a path that begins with / and has no query, like /kv/{key}')
    .transform(withBraces),
  query: z.record(z.string(), z.preprocess(asText, z.string())).optional(),
  headers: z
    .record(z.string().regex(/^[\w-]+$/), z.preprocess(asText, z.string().regex(/^[\t\x20-\x7e]*$/, 'expected printable ASCII characters')))
    .optional(),
  body: z.json().optional(),
  ok: z.strictObject({ status: z.int().min(200).max(599), body: z.json() }),
});
const service = z.preprocess(asText, z.string().regex(/^[\w.-]+$/, 'expected the name of a service'));
const variableName = z.preprocess(
  (name) => (typeof name === 'number' ? `${name}` : name),
  z.string().regex(/^[A-Za-z_][\w.-]*$/, 'expected the name of an environment variable'),
);
const mapping = z
  .strictObject({
    leader: service,
    followers: z.array(service).min(1),
    quorum: variableName.nullable(),
    delay: z.strictObject({ min: variableName, max: variableName, unit: z.enum(['ms', 's', 'us', 'ns']).optional() }),
    write: call,
    read: call,
    followerRead: call,
    remove: call,
  })
  .partial();

/** The placeholders that each call needs in its request. */
const NEEDS = { write: ['key', 'value'], read: ['key'], followerRead: ['key'], remove: ['key'] } as const;
const IN_REQUESTS = ['key', 'value'];

type Mistake = readonly [path: Path, message: string];

/** Throws `usage` and `io`. */
export async function readMapping(file: string, signal?: AbortSignal): Promise<MappingFile> {
  const parsed = parseMapping(textOf(await readFileWithin(file, MAX_BYTES, `to read --mapping ${file}`, { signal }), file));
  if (parsed.ok) return { name: file, parts: parsed.value };
  throw new KvctlError('usage', `${file}: ${parsed.message}`);
}

/** Returns the mapping file in the submission's directory, or else beside its Compose file; null if there is none. Throws like `readMapping`. */
export async function findMapping(root: string, composeDirectory: string, signal: AbortSignal): Promise<MappingFile | null> {
  for (const directory of [root, composeDirectory]) {
    const file = join(directory, MAPPING_FILE);
    const found = lstatSync(file, { throwIfNoEntry: false });
    if (found === undefined) continue;
    // A link could put a file of the teacher into an error on the student's page.
    if (!found.isFile()) throw new KvctlError('usage', `${file} is not a regular file: replace it with one`);
    // The shell creates the file before --print-mapping fills it.
    if (found.size === 0) continue;
    const { parts } = await readMapping(file, signal);
    return { name: relative(root, file), parts };
  }
  return null;
}

/** Returns the parts that describe the HTTP API. */
export function callsIn(parts: MappingParts): Partial<Mapping> {
  return Object.fromEntries(Object.entries(parts).filter(([name]) => name in NEEDS));
}

/** Returns the sentence that asks the author of a submission for a part. */
export function askFor(part: keyof ComposeNames | 'delay.unit'): string {
  return `Set \`${part}\` in ${MAPPING_FILE}; \`kvctl check --print-mapping\` prints a draft.`;
}

/** Returns the sentence for a report that names the mapping file; none without a file. */
export function mappingRemarks(name: string | undefined): string[] {
  return name === undefined ? [] : [`kvctl used the mapping file ${visible(name)}.`];
}

/** Returns the mapping, or all mistakes in the text, one per line, with their places. */
export function parseMapping(text: string): Result<MappingParts> {
  const source = readYaml(text);
  if (!source.ok) return source;
  const { data, placeOf } = source.value;
  // A draft may have only comments.
  if (data === null && text.includes('#')) return ok({});
  const parsed = mapping.safeParse(data, { reportInput: true });
  const mistakes = parsed.success
    ? [...droppedFields(data, []), ...misplaced(parsed.data as MappingParts), ...repeatedNames(parsed.data as MappingParts)]
    : parsed.error.issues.flatMap(explain);
  if (mistakes.length === 0) return ok(parsed.data as MappingParts);
  return fail(mistakes.map(([path, message]) => `${placeOf(path)}: ${formatPath(path)}: ${message}`).join('\n'));
}

/** Frameworks write `/store/:key`, as Express does, or `/store/<key>`, as Flask does. */
function withBraces(path: string): string {
  return path.replace(/(?<=\/)(?::(key|value)|<(?:\w+:)?(key|value)>)(?=\/|$)/g, (_, colon, angle) => `{${colon ?? angle}}`);
}

/** Explains a frequent mistake: `data: {value}` is not text for YAML, but an object with the field `value`. */
function hintFor(part: unknown): string {
  const [, name] = /\{"(key|value)":null\}/.exec(JSON.stringify(part ?? null)) ?? [];
  return name === undefined ? '' : `; write "{${name}}" with quotes, because YAML takes {${name}} for an object`;
}

function explain(issue: z.core.$ZodIssue): Mistake[] {
  const path = issue.path as Path;
  if (issue.code === 'unrecognized_keys') return issue.keys.map((key) => [[...path, key], 'this field does not exist']);
  return [[path, `expected ${expectedBy(issue)}, got ${jsonStart(issue.input)}${hintFor(issue.input)}`]];
}

/** Finds fields named `__proto__`, which zod drops without an error. */
function* droppedFields(data: unknown, path: Path): Iterable<Mistake> {
  if (typeof data !== 'object' || data === null) return;
  for (const [name, value] of Object.entries(data)) {
    if (name === '__proto__') yield [[...path, name], 'a field cannot have this name'];
    else yield* droppedFields(value, [...path, name]);
  }
}

function* repeatedNames({ leader, followers = [], quorum, delay }: ComposeNames): Iterable<Mistake> {
  if (leader !== undefined && followers.includes(leader)) yield [['followers'], `${leader} is the leader`];
  if (quorum && [delay?.min, delay?.max].includes(quorum)) yield [['delay'], `${quorum} is the variable of the quorum`];
}

/** Finds placeholders that are missing or in a wrong place, which the schema cannot express. */
function* misplaced(parsed: MappingParts): Iterable<Mistake> {
  for (const name of Object.keys(NEEDS) as (keyof typeof NEEDS)[]) {
    const call = parsed[name];
    if (call !== undefined) yield* misplacedInRequest(name, call);
  }
  for (const name of ['read', 'followerRead'] as const) {
    const body = parsed[name]?.ok.body;
    if (body !== undefined && !placeholdersIn(body).includes('value'))
      yield [[name, 'ok', 'body'], `expected {value} in it: what was read is told by it alone${hintFor(body)}`];
  }
}

function* misplacedInRequest(name: keyof typeof NEEDS, call: NonNullable<MappingParts[keyof typeof NEEDS]>): Iterable<Mistake> {
  const parts = ['path', 'query', 'body'] as const;
  const given = parts.flatMap((part) => placeholdersIn(call[part]).map((placeholder) => ({ part, placeholder })));
  for (const { part, placeholder } of given) {
    if (!IN_REQUESTS.includes(placeholder)) yield [[name, part], `expected {key} or {value}, got {${placeholder}}`];
  }
  for (const { part, placeholder } of given) {
    if (placeholder === 'value' && name !== 'write') yield [[name, part], 'only a write can send {value}'];
  }
  for (const placeholder of placeholdersIn(call.headers)) {
    if (IN_REQUESTS.includes(placeholder))
      yield [[name, 'headers'], `{${placeholder}} is not replaced in a header: use it in the path, the query or the body`];
  }
  // A read that returns all keys at once, as in `{"{key}": "{value}"}`, does not need a key in its request.
  const isRead = name !== 'write' && name !== 'remove';
  const returnsAllKeys = isRead && /"\{key\}":|\[[^\]]{0,1000}"\{key\}"/.test(JSON.stringify(call.ok.body));
  for (const needed of returnsAllKeys ? [] : NEEDS[name]) {
    const isGiven = given.some(({ placeholder }) => placeholder === needed);
    if (!isGiven) yield [[name], `expected {${needed}} in its path, query or body${hintFor(call.body)}`];
  }
  for (const segment of call.path.split('/')) {
    if (/[{}]/.test(segment) && !/^\{\w+\}$/.test(segment))
      yield [[name, 'path'], `expected a placeholder as one whole segment, like /kv/{key}, got ${JSON.stringify(segment)}`];
  }
}

function placeholdersIn(part: unknown): string[] {
  return [...JSON.stringify(part ?? null).matchAll(/\{(\w+)\}/g)].map(([, name]) => name as string);
}

/** Returns the mapping as the text of a mapping file, which people can correct. */
export function mappingText(mapping: MappingParts): string {
  return stringify(mapping, { aliasDuplicateObjects: false, lineWidth: 0 });
}
