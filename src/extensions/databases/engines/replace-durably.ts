import { dirname } from 'node:path';
import { host } from '../../../io/host/host.ts';
import { replaceByRename } from '../../../io/replace-file.ts';

/** Like `replaceWhole`, and returns when the new file would survive a power failure. After an error either file may be there. */
export function replaceDurably(path: string, content: string): void {
  replaceByRename(path, content, { mode: 0o600, flush: true });
  host.syncDirectoryNow(dirname(path));
}
