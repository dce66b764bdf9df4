import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { appArmorAdvice } from '../../../src/extensions/databases/mariadb/server.ts';
import { Home } from '../../cli/kvctl.ts';

test('a failed installer of MariaDB names AppArmor only if the machine has a profile for the server', () => {
  using profiles = new Home();
  expect(appArmorAdvice('/home/ada/data', profiles.path)).toBe('');
  writeFileSync(join(profiles.path, 'mariadbd'), '');
  expect(appArmorAdvice('/home/ada/data', profiles.path)).toContain(`\`"/home/ada/data/**" rwk,\` to ${profiles.path}/local/mariadbd`);
});
