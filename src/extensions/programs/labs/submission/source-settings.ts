/**
 * Finds in a submission's sources which environment variables set its write quorum and its delays, for those that its Compose
 * file leaves at their defaults. Pure.
 *
 * A name is certain if the sources read it from the environment, or a Dockerfile sets it. Others are guesses from the conventions
 * of frameworks, and no submission is accused for not obeying them.
 */
import { isMap, isScalar, isSeq, parseAllDocuments } from 'yaml';

export interface SourceFile {
  /** Its name without the directory. */
  readonly name: string;
  readonly text: string;
}

export interface SourceVariable {
  readonly name: string;
  /** What a Dockerfile sets it to; null if none does, or several do so differently. */
  readonly value: string | null;
  readonly isCertain: boolean;
}

const SETTING = /QUORUM|DELAY|LATENCY/;
const READS_ENVIRONMENT = /getenv|lookupenv|environ|process\.env|env::var|\bENV\b|BaseSettings/i;
/** An ENV line of a Dockerfile, with the lines that continue it. */
const ENV_LINE = /^[ \t]*ENV[ \t]+((?:\\\r?\n|.)*)/gim;

/** Returns every variable once, the certain ones first. */
export function variablesNamed(files: readonly SourceFile[]): readonly SourceVariable[] {
  const byDocker = files.filter(({ name }) => /dockerfile/i.test(name)).flatMap(({ text }) => dockerVariables(text));
  const sources = files.filter(({ name }) => !/dockerfile/i.test(name));
  const certain = sources.flatMap(({ text }) =>
    text
      .split('\n')
      .flatMap((line) => (/env/i.test(line) ? (withoutTarget(line).match(/\b[A-Z0-9_]*(?:QUORUM|DELAY|LATENCY)[A-Z0-9_]*\b/g) ?? []) : [])),
  );
  const readsAny = sources.some(({ text }) => READS_ENVIRONMENT.test(text));
  const likely = sources.flatMap((file) => [
    ...(readsAny ? argumentsIn(file.text) : []),
    ...settingsFields(file.text),
    ...springSettings(file),
  ]);
  const setTo = (name: string) => {
    const values = new Set(byDocker.filter(([each]) => each === name).map(([, value]) => value));
    return values.size === 1 ? ([...values][0] ?? null) : null;
  };
  const sure = new Set([...certain, ...byDocker.map(([name]) => name)]);
  const names = [...sure.union(new Set(likely))].filter((name) => SETTING.test(name));
  return names.map((name) => ({ name, value: setTo(name), isCertain: sure.has(name) }));
}

/** In `WRITE_QUORUM = int(os.getenv("ACKS"))`, the first name is that of a constant, and not of a variable of the environment. */
function withoutTarget(line: string): string {
  const [target = ''] = /^[^{("'`=:]*[=:]/.exec(line) ?? [];
  return /env/i.test(target) ? line : line.slice(target.length);
}

/** `ENV WRITE_QUORUM=3 MAX_DELAY="1"` or `ENV WRITE_QUORUM 3`. */
function dockerVariables(text: string): (readonly [name: string, value: string])[] {
  return [...text.matchAll(ENV_LINE)].flatMap(([, rest = '']) => {
    const [, name = '', value = ''] = /^(\w+)[ \t]+(.*)/.exec(rest.trim()) ?? [];
    if (name !== '') return [[name, value] as const];
    return [...rest.matchAll(/\b(\w+)=("[^"]*"|'[^']*'|[^\s\\]*)/g)].map(
      ([, each = '', given = '']) => [each, given.replace(/^["']|["']$/g, '')] as const,
    );
  });
}

/** `getInt("WRITE_QUORUM", 3)`: a function of the author's own that reads the environment. */
function argumentsIn(text: string): string[] {
  return [...text.matchAll(/\w\(\s*["'`]([A-Z][A-Z0-9_]*)["'`]/g)].map(([, name = '']) => name);
}

/** The fields of a class of pydantic's settings, which are read from variables of the same name. */
function settingsFields(text: string): string[] {
  return [...text.matchAll(/^class \w+\([^)]{0,200}BaseSettings[^)]{0,200}\):.*\n((?:[ \t].*\n?|\n)*)/gm)].flatMap(([, body = '']) => {
    const prefix = /env_prefix["']?\s*[=:]\s*["'](\w*)["']/.exec(body)?.[1] ?? '';
    return [...body.matchAll(/^[ \t]+(\w+)\s*:/gm)].map(([, field = '']) => `${prefix}${field}`.toUpperCase());
  });
}

/** Spring reads `kv.write-quorum` from KV_WRITE_QUORUM as well, and what stands in `${WRITE_QUORUM:3}` from that variable. */
function springSettings({ name, text }: SourceFile): string[] {
  if (!/^application[\w-]*\.(properties|ya?ml)$/.test(name)) return [];
  const pairs = name.endsWith('.properties')
    ? [...text.matchAll(/^[ \t]*([\w.-]+)[ \t]*[=:][ \t]*(.*)/gm)].map(([, key = '', value = '']) => [key, value] as const)
    : parseAllDocuments(text).flatMap((document) => flat(document.errors.length === 0 ? document.contents : null));
  return pairs.map(([key, value]) => /\$\{([A-Z][A-Z0-9_]*)/.exec(value)?.[1] ?? key.replace(/[.-]/g, '_').toUpperCase());
}

/** Returns the scalars of a YAML node with their paths. An alias counts as a scalar, because its expansion may be endless. */
function flat(node: unknown, path: readonly unknown[] = []): (readonly [key: string, value: string])[] {
  if (isMap(node)) return node.items.flatMap(({ key, value }) => flat(value, [...path, textOf(key)]));
  if (isSeq(node)) return node.items.flatMap((item, index) => flat(item, [...path, index]));
  return [[path.join('.'), textOf(node)]];
}

function textOf(node: unknown): string {
  return isScalar(node) ? String(node.value) : '';
}
