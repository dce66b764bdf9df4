/**
 * Compose files as text. They are read as YAML 1.1 or 1.2, depending on the program, and these disagree about what `no`, `12:30` and
 * `1_000` are.
 *
 * Invariant: what an author wrote as text stays that text, whichever version of Compose reads it or prints it.
 */
import { readFileSync, statSync } from 'node:fs';
import { type Document, parse, parseDocument, type ScalarTag } from 'yaml';
import { findAliasMistake } from '../../../../io/yaml.ts';
import { decodeText } from '../../../../lib/decode.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { advised } from '../grading-error.ts';
import { readable } from '../source-files.ts';
import { asMapping, type YamlMapping } from './sandbox.ts';

const MAX_ALIASES = 1000;
const MAX_BYTES = 2 ** 20;
/**
 * What is a line feed for one parser and part of the line for another, so that a comment for this one is a setting for that one; and what
 * not all of them allow.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is the point
const DISPUTED = /\r(?!\n)|[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f\u2028\u2029]/;
/** These tags only say how an override is put together with its file. Their values count like any other. */
const COMPOSE_TAG = /^Unresolved tag: !(override|reset)\b/;
/** Numbers are those that are written alike in every version; everything else stays text. */
const NUMBER: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  test: /^-?\d+(\.\d+)?$/,
  resolve: (text) => (`${Number(text)}` === text ? Number(text) : text),
};

/**
 * Reads a submission's Compose file before Compose does, to see what it makes Compose do. Throws `usage` for everything that
 * Compose might read in another way.
 */
export function readComposeFile(file: string): Document {
  const refuse = (why: string) =>
    advised('usage', `${file}: expected a Compose file that can be checked before it runs, got ${why}`, '. Correct it, or say --trust');
  const found = readable(file, () => statSync(file, { throwIfNoEntry: false }));
  if (found?.isFile() !== true) throw refuse('no file');
  if (found.size > MAX_BYTES) throw refuse(`${found.size} bytes`);
  const text = decodeText(readable(file, () => readFileSync(file)));
  if (!text.ok) throw refuse(text.message);
  const [disputed] = DISPUTED.exec(text.value) ?? [];
  if (disputed !== undefined) throw refuse(`${JSON.stringify(disputed)}, which not everyone reads alike`);
  // Compose 1 takes the last of two pairs with the same key, so this is left to Compose.
  const document = parseDocument(text.value, { uniqueKeys: false });
  const [trouble] = [...document.errors, ...document.warnings].filter(({ message }) => !COMPOSE_TAG.test(message));
  if (trouble !== undefined) throw refuse(trouble.message.trim());
  const aliasMistake = findAliasMistake(document);
  if (aliasMistake !== null) throw refuse(aliasMistake);
  try {
    // An alias may contain itself, or so many others that the expanded file is too large.
    document.toJS({ maxAliasCount: MAX_ALIASES });
  } catch (error) {
    throw refuse(error instanceof Error ? error.message : String(error));
  }
  return document;
}

/** Returns the names of all profiles in a submission's Compose file; none if it cannot be read here, which is for Compose to say. */
export function profilesIn(file: string): string[] {
  try {
    const services = Object.values(asMapping(asMapping(readComposeFile(file).toJS())['services']));
    return services.flatMap((service) => asMapping(service)['profiles'] ?? []).map(String);
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    return [];
  }
}

/** Parses what `docker compose config` prints. */
export function parseResolved(text: string): YamlMapping {
  return asMapping(parse(text, { schema: 'failsafe', customTags: ['null', 'bool', NUMBER], maxAliasCount: MAX_ALIASES }));
}

/** Writes a Compose file. JSON leaves no doubt what is text. */
export function formatComposeFile(document: YamlMapping): string {
  return `${JSON.stringify(document, null, 2)}\n`;
}
