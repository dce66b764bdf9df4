import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { licencesOf } from '../../scripts/licences.mjs';
import { Home } from '../cli/kvctl.ts';

const WHOLE_LICENCE = `Copyright (c) 2014 The Author\n\n${'Terms. '.repeat(100)}`.trim();

/** Returns the entry of a package that has these files besides its manifest. */
function entryOf(manifest: object, files: Readonly<Record<string, string>>): string {
  using root = new Home();
  const directory = join(root.path, 'node_modules', 'sample');
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ name: 'sample', version: '1.0.0', ...manifest }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  return licencesOf([join(directory, 'index.js'), join(root.path, 'src', 'own.ts')]);
}

test('a package is listed with its licence file', () => {
  expect(entryOf({ license: 'ISC' }, { 'LICENSE.md': 'The terms.\n' })).toBe('sample 1.0.0 (ISC)\n\nThe terms.\n');
});

test('without a licence file, the section of the README is used', () => {
  const readme = `# sample\n\n## License\n\n${WHOLE_LICENCE}\n\n## Thanks\n`;
  expect(entryOf({ license: 'ISC' }, { 'README.md': readme })).toBe(`sample 1.0.0 (ISC)\n\n${WHOLE_LICENCE}\n`);
});

test.each([
  ['The Author', 'The Author'],
  [{ name: 'The Author' }, 'The Author'],
  [undefined, 'the authors of sample'],
])('a package that only names MIT gets the standard text, with the author %j', (author, holder) => {
  const entry = entryOf({ license: 'MIT', author }, { 'README.md': '## License\n\nMIT\n' });
  expect(entry).toContain(`Copyright (c) ${holder}\n\nPermission is hereby granted`);
});

test('a package that only names another licence fails the build', () => {
  expect(() => entryOf({ license: 'ISC' }, { 'README.md': '## License\n\nISC\n' })).toThrow('expected the package sample to have the text');
});
