/** Finds phrases that hide the actor of a sentence or paraphrase a usual term: in the manual, the output, lessons, comments and test titles. */
import { filesLike, textOf } from './project-files.ts';

const PHRASES: readonly (readonly [phrase: RegExp, instead: string])[] = [
  [/\b(?:whoever|nobody|somebody)\b/i, 'name the actor: the client, the user, no node'],
  [/\bso (?:long|many)\b(?! (?:that|others that))/i, 'this long; this number of'],
  [/(?<!\bthere )\b(?:is none|is no)\b(?! longer\b)/i, 'is not a …'],
  [/\b(?:cannot be told|all the same|anew|for ever)\b/i, 'cannot be determined; anyway; again; forever'],
  [/\banswered writes?\b|\blast write was answered\b/i, 'acknowledged write'],
  [/\b(?:lost alone|luck of the draw|how the servers are called)\b/i, 'lost in an unsafe promotion; sampling noise; the HTTP API'],
];

/** Names of keys, placeholders, users, roles and volumes in tests. */
const NAMES =
  /key=nobody|kv\/nobody|get\/nobody|key: 'nobody'|\{nobody\}|NOBODY|`nobody`|"nobody"|steps\.nobody|no nobody among|somebody-elses/;

const TEXTS = '*.{cjs,css,html,md,mjs,ts,yaml,yml}';
/** The page is built from sources that are checked, and `testdata` has what other programs wrote. */
const UNCHECKED = /playground\.html$|\/testdata\/|lint\/phrases\.ts$/;

export function unusualPhrases(): string[] {
  const files = filesLike(TEXTS, `{.github,bin,deploy,docs,lessons,scenarios,scripts,src,test}/**/${TEXTS}`);
  return files.filter((file) => !UNCHECKED.test(file)).flatMap(phrasesIn);
}

function phrasesIn(file: string): string[] {
  const lines = textOf(file).split('\n');
  return lines.flatMap((line, index) => {
    const [, instead] = PHRASES.find(([phrase]) => phrase.test(line)) ?? [];
    return instead === undefined || NAMES.test(line) ? [] : [`${file}:${index + 1}: ${line.trim()} → ${instead}`];
  });
}
