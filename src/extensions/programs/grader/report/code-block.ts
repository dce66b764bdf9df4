/** Keeps a submission's text from ending its block of code in Markdown. */
import { fenceFor } from '../../../../lib/markdown.ts';

export function codeBlock(text: string, language: string): string {
  const fence = fenceFor(text, 3);
  return `${fence}${language}\n${text.trimEnd()}\n${fence}`;
}
