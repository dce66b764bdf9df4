/** The value and version of one key on several nodes, in each format of the command line. */

import { freshnessOf, type KeyCopy } from '../../cluster/inspect/read-copies.ts';
import { jsonText } from '../../lib/deep-json.ts';
import { shortened } from '../../lib/text.ts';
import type { CommandResult, Output } from '../output/output.ts';

/** What the other columns may need of a terminal's width. */
const OTHER_COLUMNS = 36;
const MIN_VALUE_WIDTH = 20;

export function showCopies(out: Output, key: string, copies: readonly KeyCopy[]): CommandResult {
  const rows = copies.map((copy) => {
    const { version = null, value = null } = copy.status === 'found' ? copy.response : {};
    return { node: copy.node, status: copy.status, version, value };
  });
  const pendingVersions = copies.map((copy) => freshnessOf(copy).pending_version);
  const notes = pendingVersions.map(pendingNote);
  const room = out.width - OTHER_COLUMNS - Math.max(...notes.map(({ length }) => length));
  const width = out.isTty && !out.isWide ? Math.max(MIN_VALUE_WIDTH, room) : Number.POSITIVE_INFINITY;
  const cells = rows.map(({ node, status, version, value }, index) => {
    const text = status === 'found' ? jsonText(value) : '-';
    return [node, status, `${version ?? '-'}${notes[index]}`, shortened(text, width - 1)];
  });
  const nodes = rows.map((row, index) => ({ ...row, pending_version: pendingVersions[index] }));
  return { table: () => out.table(['node', 'status', 'version', 'value'], cells), json: { key, nodes }, rows, content: 'data' };
}

/** The leader hides a write that waits for its quorum, but followers show it. Without this note they would seem to be ahead. */
function pendingNote(version: string | null | undefined): string {
  return version === undefined ? '' : ` (${version ?? 'a write'} pending)`;
}
