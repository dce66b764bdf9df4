/** Finds links and references whose file or heading does not exist, in the repository or in the installed package. */
import { dirname, join } from 'node:path';
import { exists, filesLike, textOf } from './project-files.ts';

/** A link of Markdown, or a picture in HTML, which can have a width. */
const LOCAL_LINK = /(?:\]\(|<img src=")(?!https?:)([^)#\s"]*)(?:#([^)]*))?[)"]/g;

/** A page of the manual as a message or a comment names it, as in `docs/http.md#errors` or `docs/protocol.md, "Reading"`. */
const NAMED_PAGE = /(?<![\w/])(docs\/[\w-]{1,60}\.md)(?:#([\w-]{1,80})|, "([^"\n]{1,80})")?/g;

/** The package has these pages, because README.md links to them, but not the sources that they describe. */
const ABOUT_SOURCES = ['src/README.md', 'src/read-a-benchmark.md', 'ARCHITECTURE.md'];

export function brokenLinks(): string[] {
  const pages = filesLike('*.md', '.github/*.md', '{docs,examples}/*.md', 'src/**/*.md', 'test/*.md', 'test/{perf,released}/*.md');
  return pages.flatMap(brokenLinksIn);
}

/** Messages, reports and comments send their readers to the manual, too. */
export function missingNamedPages(): string[] {
  const files = filesLike('{src,scripts}/**/*.ts', '{deploy,lessons,scenarios}/*.{yaml,json}', 'docker-compose.yml', 'docs/*.{md,json}');
  return files.flatMap((file) =>
    [...textOf(file).matchAll(NAMED_PAGE)]
      .filter(([, page = '', anchor, heading]) => !isThere(page, heading === undefined ? anchor : anchorOf(heading)))
      .map(([name]) => `${file}: ${name} does not exist`),
  );
}

/** The last column of the tables in SECURITY.md names the tests of each promise, by their paths below `test/`. */
export function missingSecurityTests(): string[] {
  const rows = textOf('SECURITY.md').match(/^\|.*/gm) ?? [];
  const paths = rows.flatMap((row) => [...(row.split('|').at(-2) ?? '').matchAll(/`([^`]+)`/g)].map(([, path = '']) => path));
  if (paths.length === 0) throw new Error('expected tables with the paths of tests in SECURITY.md');
  return paths.filter((path) => !exists(join('test', path))).map((path) => `SECURITY.md: test/${path} does not exist`);
}

function brokenLinksIn(page: string): string[] {
  return [...textOf(page).matchAll(LOCAL_LINK)].flatMap(([link, path = '', anchor]) => {
    const target = path === '' ? page : join(dirname(page), path);
    if (!isThere(target, anchor)) return [`${page}: the target of ${link.slice(1)} does not exist`];
    const isMissingInPackage = isPackaged(page) && !isPackaged(target) && !ABOUT_SOURCES.includes(page);
    return isMissingInPackage ? [`${page}: the target of ${link.slice(1)} is not in the package`] : [];
  });
}

/** npm adds README.md, LICENSE and package.json to every package. */
function isPackaged(path: string): boolean {
  const { files } = JSON.parse(textOf('package.json')) as { files: string[] };
  return [...files, 'README.md', 'LICENSE', 'package.json'].some((entry) => path === entry || path.startsWith(`${entry}/`));
}

function isThere(path: string, anchor: string | undefined): boolean {
  if (!exists(path)) return false;
  return anchor === undefined || (textOf(path).match(/(?<=^#+ ).+$/gm) ?? []).map(anchorOf).includes(anchor);
}

/** Returns the anchor that GitHub makes of a heading. */
function anchorOf(heading: string): string {
  const plain = heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '');
  return plain.replaceAll(' ', '-');
}
