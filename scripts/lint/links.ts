/** Finds links in the manual whose file or heading does not exist. */
import { dirname, join } from 'node:path';
import { exists, filesLike, textOf } from './project-files.ts';

const LOCAL_LINK = /\]\((?!https?:)([^)#\s]*)(?:#([^)]*))?\)/g;

export function brokenLinks(): string[] {
  return filesLike('*.md', 'docs/*.md', 'test/*.md', 'test/perf/*.md').flatMap(brokenLinksIn);
}

function brokenLinksIn(page: string): string[] {
  return [...textOf(page).matchAll(LOCAL_LINK)].flatMap(([link, path = '', heading]) => {
    const target = path === '' ? page : join(dirname(page), path);
    const isThere = exists(target) && (heading === undefined || anchorsOf(target).includes(heading));
    return isThere ? [] : [`${page}: the target of ${link.slice(1)} does not exist`];
  });
}

/** Returns the anchors that GitHub makes of the headings. */
function anchorsOf(page: string): string[] {
  const headings = textOf(page).match(/(?<=^#+ ).+$/gm) ?? [];
  const plain = headings.map((heading) => heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, ''));
  return plain.map((heading) => heading.replaceAll(' ', '-'));
}
