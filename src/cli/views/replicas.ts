/** The output of `kvctl parity`. */
import { type Cluster, nodeUrlAdvice, optionOf, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import type { ParityReason } from '../../cluster/model/parity-schema.ts';
import { hasCaughtUp, isUnread } from '../../cluster/model/replica-diff.ts';
import type { ParityAtVersion } from '../../cluster/parity/check-parity.ts';
import type { LogParityRow } from '../../cluster/parity/log-parity.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Context } from '../context.ts';

/** Number of keys per node in the table. The JSON document has more. */
const SHOWN_REASONS = 5;

/** Prints on stderr what limits the result, and what the user can do. */
export function printRemarks({ out }: Context, cluster: Cluster, parity: ParityAtVersion): void {
  const { rows } = parity;
  if (parity.hasNewerWrites) out.note(`compared at version ${parity.version}; other clients have written since`);
  else if (parity.hasLogGrown) out.note("the leader's log has grown since the comparison began");
  if (parity.mayBeRestored)
    out.warn(
      `${traitsOf(storeOf(cluster)).title} does not show whether a client changed these keys and restored them during the comparison, ` +
        'which looks like a mismatch: if clients write them, stop them and compare again',
    );
  const unread = rows.filter(isUnread).map(({ node }) => node);
  if (unread.length > 0) out.note(`${unread.join(', ')} cannot be reached from here: ${nodeUrlAdvice(unread)}`);
  for (const row of rows) {
    if (row.why !== undefined && !isUnread(row)) out.warn(`${row.node} answers, but could not be compared: ${row.why}`);
    if (row.log_error) out.warn(row.log_error);
  }
  for (const node of new Set(rows.flatMap(({ altered }) => altered))) {
    const command = cluster.target === 'remote' ? '' : ` with ${suggest(`restart ${node} --purge`, optionOf(cluster))}`;
    out.warn(
      `the rows of ${node} do not fit the digest that it keeps of them: they were changed on disk behind the node. ` +
        `Remove its data${command}, and the others fill it again`,
    );
  }
}

/** Why a node lags or cannot be read, in the word of `kvctl status`. */
export type Cause = 'cut off' | 'down' | 'paused';

export function renderParity(context: Context, rows: readonly LogParityRow[], causes: ReadonlyMap<string, Cause> = new Map()): string {
  if (rows.every(isMatchOfNoKeys)) return formatConclusion(rows);
  const style = { match: 'green', lag: 'yellow', mismatch: 'red', unreachable: 'red', unknown: 'red' } as const;
  const hasDifferences = rows.some(({ keys }) => keys.length > 0);
  // Only databases have a log position. A heading that begins with `>` is aligned to the right.
  const hasLog = rows.some(({ log }) => log !== undefined);
  const hasMethod = context.out.isWide || rows.some(({ compared_by: by }) => by !== 'rows' && by !== null);
  const replicas = context.out.table(
    [
      'node',
      'status',
      ...(hasMethod ? ['by'] : []),
      '>missing',
      '>stale',
      '>extra',
      '>corrupt',
      ...(hasLog ? ['log'] : []),
      ...(hasDifferences ? ['differing keys'] : []),
    ],
    rows.map((row) => {
      const counts =
        row.compared_by === null || isUnread(row) ? [null, null, null, null] : [row.missing, row.stale, row.extra, row.corrupt];
      const word = causes.get(row.node) ?? row.status;
      const status =
        isUnread(row) && hasCaughtUp(row) ? context.out.paint('yellow', 'not read') : context.out.paint(style[row.status], word);
      return [
        row.node,
        status,
        ...(hasMethod ? [row.compared_by] : []),
        ...counts,
        ...(hasLog ? [row.log ?? null] : []),
        ...(hasDifferences ? [row.keys.join(' ')] : []),
      ];
    }),
  );
  const reasons = rows.flatMap(({ node, reasons }) => reasons.slice(0, SHOWN_REASONS).map((reason) => ({ node, ...reason })));
  return [replicas, ...(reasons.length === 0 ? [] : ['', renderReasons(context, reasons), '']), formatConclusion(rows)].join('\n');
}

function isMatchOfNoKeys({ status, compared_keys: compared, unverified_keys: unverified }: LogParityRow): boolean {
  return status === 'match' && compared === 0 && unverified === undefined;
}

function formatConclusion(rows: readonly LogParityRow[]): string {
  if (rows.length === 0) return 'nothing was compared: the cluster has no followers';
  if (rows.every(({ compared_by }) => compared_by === null)) return 'nothing was compared: no follower could be read';
  const unread = rows.filter(isUnread).map(({ node }) => node);
  if (unread.length > 0) {
    const caughtUp = `${rows.filter(hasCaughtUp).length} of ${count(rows.length, 'follower')}`;
    return `${caughtUp} acknowledged every write; the data of ${unread.join(', ')} were not read`;
  }
  const inSync = rows.filter(({ status }) => status === 'match').length;
  const finding = `${inSync} of ${count(rows.length, 'follower')} ${inSync === 1 || rows.length === 1 ? 'is' : 'are'} in sync with the leader`;
  // The leader may be read twice, so during writes the number of compared keys can differ by follower.
  const counts = rows.flatMap(({ compared_keys: keys }) => keys ?? []);
  if (counts.length === 0) return finding;
  const fewest = Math.min(...counts);
  const most = Math.max(...counts);
  const unverified = describeUnverified(rows);
  const keys = unverified ?? `${fewest === most ? '' : `${fewest} to `}${count(most, 'key')} compared`;
  if (rows.some(({ log }) => log !== undefined)) return `${finding} (${keys}; other data by position in the log)`;
  if (most > 0 || unverified !== null) return `${finding} (${keys})`;
  return rows.every(isMatchOfNoKeys) ? 'nothing was compared: the nodes have no keys' : `${finding}, which has no keys`;
}

/** Describes the follower with the most unverified keys; null if none has any. */
function describeUnverified(rows: readonly LogParityRow[]): string | null {
  const [worst] = rows.toSorted((a, b) => (b.unverified_keys ?? 0) - (a.unverified_keys ?? 0));
  if (worst?.unverified_keys === undefined) return null;
  const { node, status, compared_keys: compared = 0, unverified_keys: unverified } = worst;
  const where = rows.every((row) => row.unverified_keys === unverified) ? '' : ` on ${node}`;
  if (status !== 'match') return `${count(compared, 'key')} compared and ${unverified} unverified${where}`;
  return `${compared} of ${compared + unverified} keys verified${where}`;
}

function renderReasons(context: Context, reasons: readonly (ParityReason & { readonly node: string })[]): string {
  return context.out.table(
    ['node', 'key', 'reason', 'leader has', 'replica has'],
    reasons.map(({ node, key, reason, leader, replica }) => {
      const word = context.out.paint(reason === 'lag' ? 'yellow' : 'red', reason);
      return [node, key, word, leader, replica];
    }),
  );
}
