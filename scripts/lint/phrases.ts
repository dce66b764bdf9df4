/** Finds phrases that hide the actor of a sentence or paraphrase a usual term: in the manual. */
import { filesLike, textOf } from './project-files.ts';

const PHRASES: readonly (readonly [phrase: RegExp, instead: string])[] = [
  [/\b(?:whoever|nobody|somebody)\b/i, 'name the actor: the client, the user, no node'],
  [/\bso (?:long|many)\b(?! (?:that|others that))/i, 'this long; this number of'],
  [/(?<!\bthere )\b(?:is none|is no)\b(?! longer\b)/i, 'is not a …'],
  [/\b(?:cannot be told|all the same|anew|for ever)\b/i, 'cannot be determined; anyway; again; forever'],
  [/\banswered writes?\b|\blast write was answered\b/i, 'acknowledged write'],
  [/\b(?:lost alone|luck of the draw|how the servers are called)\b/i, 'lost in an unsafe promotion; sampling noise; the HTTP API'],
];

export function unusualPhrases(): string[] {
  return filesLike('*.md', 'docs/**/*.md', 'src/README.md').flatMap(phrasesIn);
}

function phrasesIn(file: string): string[] {
  const lines = textOf(file).split('\n');
  return lines.flatMap((line, index) => {
    const [, instead] = PHRASES.find(([phrase]) => phrase.test(line)) ?? [];
    return instead === undefined ? [] : [`${file}:${index + 1}: ${line.trim()} → ${instead}`];
  });
}
