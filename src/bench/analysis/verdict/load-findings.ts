/**
 * The findings of a load (finding.ts). Failed requests and unreliable means belong to a row, and the other findings to the whole load. Lost
 * writes and dropped requests are counted once, at the end of a load, so its last row has them.
 */
import { count } from '../../../lib/text.ts';
import { EFFECTS } from '../compare/bounds.ts';
import { staleBound } from '../followers/staleness.ts';
import type { Load } from '../loads.ts';
import { canHaveHelped, causeDirection, limitDirection } from '../metrics/direction.ts';
import { ROW_METRICS } from '../metrics/row-metrics.ts';
import { termsIn } from '../metrics/threshold.ts';
import { type Caveat, reasonsWhere } from '../rows/caveats.ts';
import type { Row } from '../schemas/result-schema.ts';
import { type Finding, type FindingPlace, failedRequests, findingAt, lostWrites, wholeStep } from './finding.ts';

/** A caveat usually gives the finding `unreliable_mean`. These have another kind of finding, and must not be reported twice. */
const CAVEATS_WITH_OWN_FINDING: readonly Caveat['code'][] = ['failed_writes', 'dropped_requests', 'late_fault'];

export function loadFindings(load: Load): Finding[] {
  const ofRows = load.rows.flatMap((row) => [...failedReads(row), ...unjudgedReads(row), ...unreliableMean(row)]);
  const { lost = 0, lost_unprotected: unprotected = 0 } = load.lastRow;
  return [
    ...lostWrites(wholeStep(load.name), lost, unprotected),
    ...droppedRequests(load),
    ...missedFaults(load),
    ...failedWrites(load),
    ...ofRows,
  ];
}

/**
 * A row of a split load begins when a change of the settings is due, and the change takes some time. If writes fail at quorum 2, the first
 * writes of the row with quorum 1 therefore fail, too. If that row has no other failures, its finding names the row in which they began.
 */
function failedWrites({ rows }: Load): Finding[] {
  const findings: Finding[] = [];
  let firstFailingRow: string | null = null;
  for (const row of rows) {
    const [finding] = failedRequests(placeOfRow(row), 'write', row.fails, row.requests);
    if (finding === undefined) firstFailingRow = null;
    else if (firstFailingRow !== null && row.fails === row.fails_before_change) findings.push({ ...finding, continues: firstFailingRow });
    else {
      firstFailingRow = row.row;
      findings.push(finding);
    }
  }
  return findings;
}

function failedReads(row: Row): Finding[] {
  return row.reads === null ? [] : failedRequests(placeOfRow(row), 'read', row.reads.fails, row.reads.requests);
}

function unjudgedReads(row: Row): Finding[] {
  const bound = staleBound(row.reads?.unjudged);
  return bound === null ? [] : [findingAt(placeOfRow(row), 'unchecked', bound.doubt)];
}

/** A row has one such finding, which names its gravest caveat. */
function unreliableMean(row: Row): Finding[] {
  const place = placeOfRow(row);
  for (const changed of ['settings', 'nodes'] as const) {
    const [reason] = reasonsWhere(row, ({ code }) => EFFECTS[code] === `other ${changed}`);
    if (reason !== undefined) return [{ ...findingAt(place, 'unreliable_mean', reason), changed }];
  }
  const [reason] = reasonsWhere(row, ({ code }) => !CAVEATS_WITH_OWN_FINDING.includes(code));
  return reason === undefined ? [] : [findingAt(place, 'unreliable_mean', reason)];
}

/**
 * Returns true if the cause of an unreliable mean can have helped to meet a threshold of this row. Failed and dropped requests do not count,
 * because their own findings judge them.
 */
export function hasHelpfulCaveat({ caveats }: Row, threshold: string): boolean {
  const causes = caveats.filter(({ code }) => !CAVEATS_WITH_OWN_FINDING.includes(code));
  return termsIn(threshold, ROW_METRICS).some((metric) =>
    causes.some(({ code }) => canHaveHelped(causeDirection(code, metric), limitDirection(threshold, metric))),
  );
}

function placeOfRow({ load, row }: Row): FindingPlace {
  return { step: load.name, row };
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
