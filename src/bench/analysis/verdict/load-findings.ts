/** The findings in the rows of a load. */
import { count } from '../../../lib/text.ts';
import { type Caveat, reasonsWhere } from '../caveats.ts';
import type { Load } from '../loads.ts';
import type { QuorumResult } from '../result-schema.ts';
import { type Finding, failedRequests, findingAt, wholeStep } from './finding.ts';

/** These caveats are findings of their own kind. */
const COUNTED_CAVEATS: readonly Caveat['code'][] = ['failed_writes', 'dropped_requests', 'late_fault'];

export function loadFindings(load: Load): Finding[] {
  const ofRows = load.rows.flatMap((row, index) => rowFindings(load.name, row, load.rows[index - 1]));
  return [...lostWrites(load), ...droppedRequests(load), ...missedFaults(load), ...ofRows];
}

function rowFindings(step: string, row: QuorumResult, previous: QuorumResult | undefined): Finding[] {
  // The failures of the previous row continue until the change that ends them has taken effect. That row has their finding.
  const continued = previous?.fails ? (row.fails_before_change ?? 0) : 0;
  const place = { step, row: row.row };
  const [doubt] = reasonsWhere(row, ({ code }) => !COUNTED_CAVEATS.includes(code));
  return [
    ...(row.fails === continued ? [] : failedRequests(place, 'write', row.fails, row.requests)),
    ...failedRequests(place, 'read', row.reads?.fails ?? 0, row.reads?.requests ?? 0),
    ...(doubt === undefined ? [] : [findingAt(place, 'unreliable_mean', doubt)]),
  ];
}

function lostWrites({ name, lastRow }: Load): Finding[] {
  const { lost = 0, lost_unprotected: unprotected = 0 } = lastRow;
  if (lost === 0) return [];
  const text = `${count(lost, 'acknowledged write')} ${lost === 1 ? 'is' : 'are'} lost`;
  return [{ kind: 'lost_writes', ...wholeStep(name), count: lost, unprotected, text }];
}

function droppedRequests({ name, lastRow: { dropped } }: Load): Finding[] {
  if (dropped === 0) return [];
  const text = `kvctl dropped ${count(dropped, 'request')}, because the cluster did not keep up with the rate`;
  return [{ kind: 'dropped_requests', ...wholeStep(name), count: dropped, text }];
}

function missedFaults({ name, rows }: Load): Finding[] {
  const reasons = new Set(rows.flatMap((row) => reasonsWhere(row, ({ code }) => code === 'late_fault')));
  return [...reasons].map((reason) => findingAt(wholeStep(name), 'missed_fault', reason));
}
