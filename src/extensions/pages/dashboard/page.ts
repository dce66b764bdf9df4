/** The page of the dashboard: that of the playground, which shows the cluster of this process instead of a simulated one. */
import { readFileSync } from 'node:fs';
import { PLAYGROUND_FILE } from '../playground-file.ts';

export interface Page {
  readonly html: string;
  /** The content policy: the scripts and styles that the page brings, by their hashes, and requests to this server. */
  readonly policy: string;
}

const POLICY = /<meta http-equiv="content-security-policy" content="([^"]+)">/;

export function readPage(): Page {
  const playground = readFileSync(PLAYGROUND_FILE, 'utf8');
  const [element, policy] = POLICY.exec(playground) ?? [];
  if (element === undefined) throw new Error(`expected ${PLAYGROUND_FILE} to have a content policy`);
  const html = playground
    .replace(element, '')
    .replace('<html ', '<html data-source="dashboard" ')
    .replace(/<title>.*<\/title>/, '<title>kvctl dashboard</title>');
  return { html, policy: `${policy}; connect-src 'self'; frame-ancestors 'none'` };
}
