/**
 * `kvctl playground`: a whole cluster in a page, without processes. `--out` writes the page as one file, which works in any browser;
 * without it the page is served until Ctrl-C, and an open one goes on after that.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Command } from 'commander';
import { requireWritablePageFile, writePage } from '../../bench/run-folder/overwrite-guard.ts';
import type { Context } from '../../cli/context.ts';
import { openPage } from '../../cli/open-page.ts';
import { examples, path } from '../../cli/options/parsers.ts';
import { portTaken } from '../../cluster/drivers/ports.ts';
import { readLesson, withLesson } from './lesson-files.ts';
import { pagePort } from './page-port.ts';
import { PLAYGROUND_FILE } from './playground-file.ts';

interface PlaygroundOptions {
  readonly out?: string;
  readonly port?: number;
  readonly open?: boolean;
  readonly lesson?: string;
}

const HOST = '127.0.0.1';

export function describe(command: Command): void {
  command
    .option('--out <file>', 'write the page as one file, which works without a network', path)
    .option('--port <port>', 'port of the page (default: any free one)', pagePort)
    .option('--no-open', 'print the address without opening a browser')
    .option('--lesson <name>', 'start with this lesson: a name, or a file of your own')
    .addHelpText('after', examples('kvctl playground', 'kvctl playground --out lesson.html', 'kvctl playground --lesson mine.yaml'));
}

export async function run(context: Context, { out: file, port = 0, open = true, lesson }: PlaygroundOptions): Promise<void> {
  const { out, signal } = context;
  context.setCleanUpMessage('ending the playground');
  if (file !== undefined) requireWritablePageFile('--out', file, PLAYGROUND_FILE);
  const page = readFileSync(PLAYGROUND_FILE, 'utf8');
  const chosen = lesson === undefined ? null : await readLesson(lesson, signal);
  const html = chosen === null ? page : withLesson(page, chosen);
  if (file !== undefined) {
    await writePage('--out', file, html, signal);
    return out.result({ table: () => `the playground is in ${file}: open it in a browser or share it`, json: { file } });
  }
  const server = createServer((request, response) => {
    const isPage = request.url === '/';
    response.writeHead(isPage ? 200 : 404, { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-store' });
    response.end(isPage ? html : '');
  });
  server.listen(port, HOST);
  await once(server, 'listening').catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'EADDRINUSE' ? portTaken(port, 'choose another one with --port') : error;
  });
  const url = `http://${HOST}:${(server.address() as AddressInfo).port}/`;
  out.result({ table: () => `the playground is at ${out.paint('bold', url)}\nCtrl-C ends it; a page that is open goes on`, json: { url } });
  if (open) void openPage(context, url);
  if (!signal.aborted) await once(signal, 'abort');
  server.closeAllConnections();
  server.close();
}
