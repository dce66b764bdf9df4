/** Runs the commands of the `console` blocks of each page in docs/, and compares their output with the page. */

import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { requireTerminal, shellIn } from '../../docs/page-shell.ts';
import { exchangesOf, filesOf, firstMissing } from '../../docs/transcript.ts';
import { claimPorts } from '../../support/port-claims.ts';
import { requireDocker, requireEngine } from '../../support/require.ts';
import { homeOfTest } from '../home-per-test.ts';

const PORTS_PER_PAGE = 24;

const pages = readdirSync(join(packageRoot, 'docs'))
  .filter((file) => file.endsWith('.md'))
  .map((file) => ({ path: `docs/${file}`, text: readFileSync(join(packageRoot, 'docs', file), 'utf8') }))
  .filter(({ text }) => exchangesOf(text).length > 0);

test.for(pages)('the transcripts of $path are true', { timeout: 300_000 }, async ({ text }, ctx) => {
  requireTerminal(ctx);
  const exchanges = exchangesOf(text);
  const startsWith = (option: string): boolean => exchanges.some(({ command }) => command.startsWith(`kvctl up ${option}`));
  if (startsWith('--target compose')) requireDocker(ctx);
  for (const engine of ['postgres', 'redis'] as const) if (startsWith(`--engine ${engine}`)) requireEngine(ctx, engine);

  const home = homeOfTest();
  symlinkSync(join(packageRoot, 'docs'), join(home.path, 'docs'));
  for (const [name, content] of filesOf(text)) writeFileSync(join(home.path, name), content);
  const type = shellIn(home, claimPorts(PORTS_PER_PAGE));
  for (const { command, lines } of exchanges) {
    const { stdout } = await type(command);
    expect(firstMissing(lines, stdout), `$ ${command}\n${stdout}`).toBeUndefined();
  }
});
