/** The tables in the documents must agree with the code. */
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { API_ERRORS } from '../../src/lib/errors.ts';
import { type NodeSetting, NUMBER_SETTINGS } from '../../src/store/api/settings.ts';
import { isUpdating } from '../support/datadriven/golden-tests.ts';

const HTTP = new URL('../../docs/http.md', import.meta.url);

const errorTable = [
  '| error | status | when |',
  '|---|---|---|',
  ...Object.entries(API_ERRORS).map(
    ([code, { status, definite, when }]) => `| \`${code}\` | ${status} | ${definite ? '' : '**indefinite:** '}${when} |`,
  ),
];
const settingTable = [
  '| number | default | range | meaning |',
  '|---|---|---|---|',
  ...Object.entries<NodeSetting>(NUMBER_SETTINGS).map(
    ([name, { default: value, min, max, hasOff, meaning }]) =>
      `| \`${name}\` | ${value} | ${min} to ${max}${hasOff ? ', or 0 for never' : ''} | ${meaning} |`,
  ),
];

describe('the documents', () => {
  it.each([
    { name: 'errors', source: 'src/lib/errors.ts', table: errorTable },
    { name: 'settings', source: 'src/store/api/settings.ts', table: settingTable },
  ])('list the $name of $source', ({ name, source, table }) => {
    const open = `<!-- ${name}: made from ${source} by \`npm run test:update\` -->\n`;
    const text = readFileSync(HTTP, 'utf8');
    const [before, rest] = text.split(open) as [string, string];
    const made = `${before}${open}${table.join('\n')}\n${rest.slice(rest.indexOf(`<!-- /${name} -->`))}`;
    if (isUpdating()) writeFileSync(HTTP, made);
    else expect(text).toBe(made);
  });
});
