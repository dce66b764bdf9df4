/** Stands in for the database servers where kvctl only asks for their versions, as `kvctl doctor` does. */
import { chmodSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DESCRIPTORS } from '../../src/traits/traits.ts';

/** Returns a directory for PATH, in which each server has the oldest version that kvctl accepts. */
export function versionStandIns(): string {
  const directory = mkdtempSync(join(tmpdir(), 'versions-'));
  // As root, kvctl runs PostgreSQL as another user.
  chmodSync(directory, 0o711);
  for (const { program } of Object.values(DESCRIPTORS)) {
    const script = `#!/bin/sh\n[ "$*" = --version ] && echo ${program.least}\n`;
    for (const name of program.names) writeFileSync(join(directory, name), script, { mode: 0o755 });
  }
  return directory;
}
