/** The value and version of one key on several nodes, in each format of the command line. */
import type { Copy } from '../../cluster/inspect/read-copies.ts';
import { jsonText } from '../../lib/deep-json.ts';
import type { CommandResult, Output } from '../output/output.ts';

/** What the other columns may need of a terminal's width. */
const OTHER_COLUMNS = 36;
const MIN_VALUE_WIDTH = 20;

export function showCopies(out: Output, key: string, copies: readonly Copy[]): CommandResult {
  const rows = copies.map((copy) => {
    const { version = null, value = null } = copy.status === 'found' ? copy.response : {};
    return { node: copy.node, status: copy.status, version, value };
  });
  const width = out.isTty && !out.isWide ? Math.max(MIN_VALUE_WIDTH, out.width - OTHER_COLUMNS) : Number.POSITIVE_INFINITY;
  const cells = rows.map(({ node, status, version, value }) => {
    const text = status === 'found' ? jsonText(value) : '-';
    return [node, status, version ?? '-', text.length <= width ? text : `${text.slice(0, width - 1)}…`];
  });
  return { table: () => out.table(['node', 'status', 'version', 'value'], cells), json: { key, nodes: rows }, rows, content: 'data' };
}
