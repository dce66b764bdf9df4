/** Finds links in the manual whose file or heading does not exist, in the repository or in the installed package. */
import { dirname, join } from 'node:path';
import { exists, filesLike, textOf } from './project-files.ts';

/** A link of Markdown, or a picture in HTML, which can have a width. */
const LOCAL_LINK = /(?:\]\(|<img src=")(?!https?:)([^)#\s"]*)(?:#([^)]*))?[)"]/g;

/** The package has this page, because README.md links to it, but not the sources from which its excerpts are taken. */
const TOUR = 'src/README.md';

export function brokenLinks(): string[] {
  return filesLike('*.md', 'docs/*.md', 'src/**/*.md', 'test/*.md', 'test/perf/*.md').flatMap(brokenLinksIn);
}

/** SECURITY.md names the tests of each promise by their paths below `test/`. */
export function missingSecurityTests(): string[] {
  const paths = textOf('SECURITY.md').match(/(?<=`)[\w/.-]+\.test\.ts(?=`)/g) ?? [];
  return paths.filter((path) => !exists(join('test', path))).map((path) => `SECURITY.md: test/${path} does not exist`);
}

function brokenLinksIn(page: string): string[] {
  return [...textOf(page).matchAll(LOCAL_LINK)].flatMap(([link, path = '', heading]) => {
    const target = path === '' ? page : join(dirname(page), path);
    const isThere = exists(target) && (heading === undefined || anchorsOf(target).includes(heading));
    if (!isThere) return [`${page}: the target of ${link.slice(1)} does not exist`];
    const isMissingInPackage = isPackaged(page) && !isPackaged(target) && page !== TOUR;
    return isMissingInPackage ? [`${page}: the target of ${link.slice(1)} is not in the package`] : [];
  });
}

/** npm adds README.md, LICENSE and package.json to every package. */
function isPackaged(path: string): boolean {
  const { files } = JSON.parse(textOf('package.json')) as { files: string[] };
  return [...files, 'README.md', 'LICENSE', 'package.json'].some((entry) => path === entry || path.startsWith(`${entry}/`));
}

/** Returns the anchors that GitHub makes of the headings. */
function anchorsOf(page: string): string[] {
  const headings = textOf(page).match(/(?<=^#+ ).+$/gm) ?? [];
  const plain = headings.map((heading) => heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, ''));
  return plain.map((heading) => heading.replaceAll(' ', '-'));
}
