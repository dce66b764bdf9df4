/** Finds the paths in a submission's sources and documentation at which it may write or read a key. Pure. */
import type { SourceFile } from '../submission/source-settings.ts';

const MAX_PATHS = 60;
const MAX_PREFIXES = 4;
/** `:key`, `<key>`, `{key}`, a variable in a template, or a group of a regular expression. */
const PLACEHOLDER = /(?<=\/)(?::\w+|<[\w:]{1,40}>|\$?\{[^{}\n]{1,40}\}|\([^()\n]{1,40}\))/g;
/** A path begins a text or a regular expression, or follows a method, a variable or a port. */
const PATH = /(?<=["'`}^]|[A-Z] {1,4}|:\d{2,5})(?:\/(?:\w[\w.:-]{0,40}|\{key\})){1,8}/g;
/** A path that is assigned to a name, or that a router is mounted on. */
const PREFIX = /(?:[^=!]=|(?:use|Group|Mapping)\() ?["'`]((?:\/[\w.-]{1,40}){1,4})\/?["'`]/g;
/** `parts[0] === 'items'`, in a program that splits the path. */
const SEGMENT = /\[\d\] ?[!=]==? ?["']([\w-]{1,40})["']/g;

/** Returns each path once, the literal ones first. A path has `{key}` only if more segments follow it. */
export function pathsIn(files: readonly SourceFile[]): string[] {
  const texts = files.filter(({ name }) => !/dockerfile/i.test(name)).map(({ text }) => text.replaceAll('\\/', '/'));
  const literal = texts.flatMap((text) => text.replace(PLACEHOLDER, '{key}').match(PATH) ?? []);
  const split = texts.flatMap((text) => text.split('\n')).map(comparedSegments);
  const all = [...literal, ...split].map((path) => path.replace(/(\/\{key\})+$/, ''));
  const paths = [...new Set(all)].filter((path) => path !== '').slice(0, MAX_PATHS);
  const prefixes = new Set(texts.flatMap((text) => [...text.matchAll(PREFIX)].map(([, prefix = '']) => prefix)));
  const below = (prefix: string) => paths.filter((path) => !path.startsWith(prefix)).map((path) => prefix + path);
  const joined = [...prefixes].slice(0, MAX_PREFIXES).flatMap(below);
  return [...new Set([...paths, ...joined])];
}

function comparedSegments(line: string): string {
  return [...line.matchAll(SEGMENT)].map(([, segment]) => `/${segment}`).join('');
}

export function withKey(path: string): string {
  return path.includes('{key}') ? path : `${path}/{key}`;
}
