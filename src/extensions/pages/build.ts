/**
 * Writes docs/playground.html, the page of `kvctl playground`, as one file that works without a network and can be downloaded
 * from the repository. The dashboard and its recordings are this page, too. test/extensions/pages/browser/file.test.ts keeps it equal to the
 * sources.
 *
 *   node src/extensions/pages/build.ts        also: npm run build:page
 */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { rolldown } from 'rolldown';
import { packageRoot } from '#entry';
import { allLessons, elementOf } from './lesson-files.ts';
import { PLAYGROUND_FILE } from './playground-file.ts';

/** The bundled packages whose licences the page embeds. */
const NOTICES = ['preact', 'sorted-btree', 'tinyqueue'];

const TITLE = 'Lose an acknowledged write: a replication playground';
const DESCRIPTION =
  'One machine takes the writes, the others copy them. ' +
  'Choose how many must have a write before the client is told “stored”, break machines, and see what is lost.';
/** What search engines, and messages with a link to the page, show of it. The picture stands beside the page. */
const HEAD = [
  `<title>${TITLE}</title>`,
  `<meta name="description" content="${DESCRIPTION}">`,
  '<meta property="og:type" content="website">',
  `<meta property="og:title" content="${TITLE}">`,
  `<meta property="og:description" content="${DESCRIPTION}">`,
  '<meta property="og:image" content="playground.png">',
  '<meta name="twitter:card" content="summary_large_image">',
];

export async function makePage(): Promise<string> {
  const page = join(packageRoot, 'src', 'extensions', 'pages', 'browser');
  const made = await rolldown({ cwd: packageRoot, input: join(page, 'main.ts'), platform: 'browser' });
  const { output } = await made.generate({ codeSplitting: false, minify: true, comments: false });
  await made.close();
  // The text of a script must not end it.
  const script = output[0].code.trim().replaceAll('</script', '<\\/script');
  const style = readFileSync(join(page, 'style.css'), 'utf8')
    .replaceAll(/\/\*.*?\*\/|^\s+/gms, '')
    .replaceAll('\n', '');
  const hash = (text: string) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  const policy =
    `default-src 'none'; img-src data:; script-src ${hash(script)}; ` + `style-src ${hash(style)}; base-uri 'none'; form-action 'none'`;
  const notices = NOTICES.map((name) => `${name}:\n${readFileSync(join(packageRoot, 'node_modules', name, 'LICENSE'), 'utf8').trim()}`);
  const replace = (text: string, from: RegExp, to: string) => {
    if (!from.test(text)) throw new Error(`expected index.html to have ${from}`);
    return text.replace(from, () => to);
  };
  let html = readFileSync(join(page, 'index.html'), 'utf8');
  html = replace(html, /<title>.*<\/title>/, HEAD.join('\n    '));
  html = replace(
    html,
    /<meta name="referrer"/,
    `<meta http-equiv="content-security-policy" content="${policy}">\n    <meta name="referrer"`,
  );
  html = replace(html, /<\/head>/, `  <style>${style}</style>\n  </head>`);
  html = replace(html, /<html /, '<!-- kvctl playground -->\n<html ');
  html = replace(html, /<\/body>/, `  ${elementOf(allLessons())}\n  </body>`);
  return replace(html, /<\/body>/, `  <script type="module">${script}</script>\n  </body>\n  <!--\n${notices.join('\n\n')}\n  -->`);
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) writeFileSync(PLAYGROUND_FILE, await makePage());
