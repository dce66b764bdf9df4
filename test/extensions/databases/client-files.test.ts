/** The files of database clients that kvctl reads. Any content gives a result or an error for the user. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { optionsIn } from '../../../src/extensions/databases/mariadb/existing/option-file.ts';
import { passwordIn } from '../../../src/extensions/databases/postgres/password-file.ts';
import { Home } from '../../cli/kvctl.ts';
import { damagedText } from '../../support/damaged-text.ts';

const LOGIN = ['db1', '5432', 'shop', 'bench'];

test('any password comes back from a password file, with either kind of line ending', async () => {
  const passwords = fc.string({ unit: fc.constantFrom(...'a:\\#* é') });
  await fc.assert(
    fc.property(passwords, fc.constantFrom('\n', '\r\n'), (password, end) => {
      const lines = ['#*:*:*:*:comment', 'db2:*:*:*:other', `db1:*:shop:bench:${password.replaceAll(/[:\\]/g, '\\$&')}`, '*:*:*:*:later'];
      expect(passwordIn(lines.join(end), LOGIN)).toBe(password);
    }),
  );
});

test('a damaged or long password file gives a password from one line', async () => {
  await fc.assert(
    fc.property(damagedText(['# db\ndb1:5432:shop:bench:s\\:cret\n*:*:*:*:other\n']), (text) => {
      expect(passwordIn(text, LOGIN)).not.toContain('\n');
    }),
  );
});

test('a damaged or long option file gives options or an error for the user', async () => {
  using home = new Home();
  const [file, included] = [join(home.path, 'my.cnf'), join(home.path, 'more.cnf')];
  writeFileSync(included, '[client]\nport = 3307\n');
  const sample = `[client]\nuser = bench # me\npassword = "s\\"cret"\nskip-ssl\n!include ${included}\n[mysqld]\nport=1\n`;
  await fc.assert(
    fc.property(damagedText([sample]), (text) => {
      writeFileSync(file, text);
      let names: readonly string[];
      try {
        names = optionsIn(file, /^client$/).map(([name]) => name);
      } catch (error) {
        expect(error).toMatchObject({ code: expect.stringMatching(/^(?:io|usage)$/) });
        return;
      }
      expect(names.filter((name) => !/^[a-zA-Z\d-]+$/.test(name))).toEqual([]);
    }),
    { numRuns: 200 },
  );
});

test('option files that each include the next one ten times are refused', () => {
  using home = new Home();
  const fileOf = (level: number): string => join(home.path, `${level}.cnf`);
  for (let level = 0; level < 9; level++) writeFileSync(fileOf(level), `!include ${fileOf(level + 1)}\n`.repeat(10));
  writeFileSync(fileOf(9), '[client]\nuser=bench\n');
  expect(() => optionsIn(fileOf(0), /^client$/)).toThrow('more than 1000 files');
});

test.each([
  ['utf16le', '\ufeff'],
  ['utf8', '\ufeff'],
  ['latin1', '# Zoë\r\n'],
] as const)('an option file in %s is read', (encoding, start) => {
  using home = new Home();
  const file = join(home.path, 'my.cnf');
  writeFileSync(file, `${start}[client]\r\nuser=bench\r\n`, encoding);
  expect(optionsIn(file, /^client$/)).toEqual([['user', 'bench']]);
});
