/** What the judges say of a history, as the command line prints it. */

import { findingText } from '../../bench/report/history/finding.ts';
import {
  conclusionText,
  faultText,
  judgesTable,
  missingOrders,
  orderText,
  orderTitle,
  violationText,
} from '../../bench/report/history/text.ts';
import type { HistoryVerdict, Judgement } from '../../history/judgement.ts';
import { capitalised, count } from '../../lib/text.ts';
import type { CommandResult, Output } from '../output/output.ts';

/** Limits of the text. The JSON document has everything. */
const SHOWN_VIOLATIONS = 3;
const SHOWN_ORDERS = 3;
const SHOWN_UNDECIDED = 5;
const VERDICT_STYLE = { ok: 'green', violation: 'red', unknown: 'yellow' } as const satisfies Record<HistoryVerdict, string>;

export function showJudgement(out: Output, judgement: Judgement): CommandResult {
  return {
    table: () => judgementText(out, judgement),
    json: judgement,
    rows: judgement.judges.map(({ judge, verdict, keys, why }) => ({ judge, verdict, ...keys, why })),
  };
}

export function judgementText(out: Output, judgement: Judgement): string {
  const { verdict, violations, undecided, orders } = judgement;
  const shown = violations.slice(0, SHOWN_VIOLATIONS).map((violation) => {
    const { title, why, hint, chart } = violationText(violation, out.width);
    const remarks = [why, faultText(violation), hint].flatMap((text) => (text === null ? [] : [`  ${text}`]));
    return [out.paint('bold', title), ...remarks, '', chart].join('\n');
  });
  const more = violations.length - shown.length;
  const open = undecided.slice(0, SHOWN_UNDECIDED).map(({ key, why }) => `key ${JSON.stringify(key)} is unknown: ${why}`);
  const followed = orders.slice(0, SHOWN_ORDERS);
  const missing = missingOrders(judgement, followed.length);
  return [
    ...(violations.length === 0 ? [] : [out.paint('bold', `${capitalised(findingText(judgement))}.`)]),
    out.reportTable(judgesTable(judgement)),
    ...shown,
    ...(more > 0 ? [`… and ${count(more, 'more violation')}; -o json lists all`] : []),
    ...(open.length > 0 ? [open.join('\n')] : []),
    ...followed.map((order) => `${out.paint('bold', orderTitle(order))}\n  ${orderText(order)}`),
    ...(missing === null ? [] : [missing]),
    out.paint(VERDICT_STYLE[verdict], conclusionText(judgement)),
  ].join('\n\n');
}
