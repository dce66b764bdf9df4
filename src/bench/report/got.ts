/** Words the value that an expectation got, with the unit and the marks that the tables give it. */

import type { Run } from '../analysis/loads.ts';
import { marksOf } from '../analysis/metrics/marks.ts';
import { type Marks, toMeasurement } from '../analysis/metrics/measurement.ts';
import type { ShownMetric } from '../analysis/metrics/metric.ts';
import { findRowMetric } from '../analysis/metrics/row-metrics.ts';
import { STALE_METRICS } from '../analysis/metrics/step-metrics.ts';
import { measuredSide, parseComparison, termNamed } from '../analysis/metrics/threshold.ts';
import type { ExpectationResult } from '../analysis/schemas/result-schema.ts';
import type { Finding } from '../analysis/verdict/finding.ts';
import { describeGot, describeMiss } from '../analysis/verdict/run-verdict.ts';
import { labelledLoads } from './loads/labels.ts';
import { wholeMeasurement } from './loads/load-measurements.ts';
import { valueText, withMarks } from './metric-text.ts';

/** A metric in a threshold, like `mean` or `p(95)`. */
const METRIC = /[a-z_]\w{0,40}(?:\([\d.]{1,12}\))?/g;

/** Returns a text like `869 ms (?)`. `got` is the value of the measured side of the threshold, which may be a formula. */
export function gotText(expectation: ExpectationResult, run: Run): string {
  const { got, bound: side, threshold } = expectation;
  if (got === null) return describeGot(expectation);
  const { measured, limit } = sidesOf(threshold);
  const metrics = metricsOf(expectation, run);
  const [metric] = metrics;
  // A product, a quotient or a mixture of units has no known unit.
  const hasUnit = metric !== undefined && !/[*/]/.test(measured) && metrics.every(({ unit }) => unit === metric.unit);
  // Of an outage that has not ended, `got` is a text like `>900`.
  const isOpen = typeof got === 'string' && /^>\d+$/.test(got);
  const value = isOpen ? Number(got.slice(1)) : got;
  const marks = marksOfGot(expectation, run);
  if (!hasUnit || typeof value === 'string') return withMarks(describeGot(expectation), marks);
  const boundSide = isOpen ? 'lower' : side;
  const bound = boundSide && { side: boundSide };
  // A rounded value must not seem to equal the limit that it has missed, as 300 ms would for `mean<=300`.
  const isHidden = value !== limit && valueText(metric, { value }) === valueText(metric, { value: limit });
  if (isHidden) return withMarks(describeGot(expectation) + (metric.unit === 'ms' ? ' ms' : ''), marks);
  return withMarks(valueText(metric, { value, bound }), marks);
}

/** The stored text of a missed threshold has a plain number, for scripts. Returns the finding with the value that the tables show. */
export function withShownValue(finding: Finding, run: Run): Finding {
  const missed = run.expectations.find((each) => each.step === finding.row && describeMiss(each, run) === finding.text);
  return missed === undefined ? finding : { ...finding, text: describeMiss(missed, run, gotText(missed, run)) };
}

function sidesOf(threshold: string): { readonly measured: string; readonly limit: number } {
  const comparison = parseComparison(threshold);
  const sides = threshold.split(/[<>]=?|[=!]=/);
  const [measured = '', limit] = comparison !== null && measuredSide(comparison) !== comparison.left ? sides.reverse() : sides;
  return { measured, limit: Number(limit) };
}

function metricsOf({ step: subject, threshold }: ExpectationResult, run: Run): ShownMetric[] {
  return (sidesOf(threshold).measured.match(METRIC) ?? []).flatMap((name) => metricAt(subject, name, run) ?? []);
}

/** Only the metrics of loads and of `stale-reads` steps have units. */
function metricAt(subject: string, name: string, { loads, stale_reads: stale }: Run): ShownMetric | undefined {
  if (stale.some(({ points }) => points.some(({ row }) => row === subject))) return termNamed(STALE_METRICS, name);
  const isOfLoad = loads.some((load) => load.name === subject || load.rows.some(({ row }) => row === subject));
  return isOfLoad ? findRowMetric(name) : undefined;
}

export function marksOfGot(expectation: ExpectationResult, run: Run): Marks {
  const { step: subject } = expectation;
  const load = labelledLoads(run).find(({ name }) => name === subject);
  const segment = run.loads.flatMap(({ rows }) => rows).find(({ row }) => row === subject);
  const measurement = load === undefined ? segment && toMeasurement(segment) : wholeMeasurement(load);
  const marks = measurement === undefined ? [] : metricsOf(expectation, run).map((metric) => marksOf(metric, measurement));
  return { isThin: marks.some(({ isThin }) => isThin), isUnreliable: marks.some(({ isUnreliable }) => isUnreliable) };
}
