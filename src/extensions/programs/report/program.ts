/**
 * The parts of a report that only the user's own program has: its headline, its settings and the method. A stored result has the
 * data about the program in `lab`. program-latency.ts and program-differences.ts explain what was measured.
 *
 * `set_with` names the variables or the command with which kvctl set its quorum and its delays. A row has `not_set`, with the reason, if
 * its quorum could not be set. `visible` escapes control characters in texts that come from the program.
 */

import type { BenchResult, RunResult } from '../../../bench/analysis/schemas/result-schema.ts';
import type { Headline } from '../../../bench/report/document.ts';
import { msRange, quorums } from '../../../bench/report/format.ts';
import { type LabResult, labSchema } from '../../../extensions/programs/schema.ts';
import { capitalised, count, list, shellWord, visible } from '../../../lib/text.ts';
import { labCurveOf } from '../analysis/program-curve.ts';
import { isQuorumRequested, showsNoEffect } from '../analysis/requested-quorum.ts';
import { explainDifferences } from './program-differences.ts';
import { explainProgramLatency, latencySentence, leaderThatFits } from './program-latency.ts';

/** The report mentions closed connections if their number is at least this fraction of the replication messages of the last load. */
const NOTABLE_CLOSED_FRACTION = 0.5;

/** Says how long writes take, what that shows about the leader, and why followers stayed different. */
export function labHeadline(lab: LabResult, sweep: BenchResult): Headline {
  const rows = sweep.results.filter(({ avg_latency_ms: meanMs }) => meanMs !== null);
  const unmeasured = explainUnmeasuredQuorums(sweep);
  const differences = differencesText(lab, sweep);
  if (rows.length === 0) {
    const hasSentWrites = sweep.results.some(({ requests }) => requests > 0);
    if (hasSentWrites) return { text: 'No write succeeded.', reason: [...unmeasured, ...differences].join(' ') };
    // No write was sent, so the first sentence about unmeasured quorums becomes the headline.
    const [text = 'No write was measured.', ...others] = unmeasured;
    return { text, reason: [...others, ...differences].join(' ') };
  }
  // With --quorum-cmd or a guessed variable, kvctl can only request a quorum. If the highest quorum is not clearly slower than the lowest,
  // the request may have had no effect, so the headline draws no conclusion about the leader.
  if (showsNoEffect(lab, rows)) {
    const means = rows.map(({ avg_latency_ms: meanMs }) => meanMs ?? 0);
    const text = `A write takes ${msRange(means)}, and ${visible(lab.set_with?.quorum ?? '')} shows no clear effect on that.`;
    return { text, reason: [...noEffectText(lab), ...differences, ...unmeasured].join(' ') };
  }
  const curve = labCurveOf(lab, sweep);
  return { text: latencySentence(rows, curve), reason: [...explainProgramLatency(curve), ...differences, ...unmeasured].join(' ') };
}

function noEffectText({ is_submission: isSubmission }: LabResult): string[] {
  const cause = `the ${isSubmission ? 'variable' : 'command'} does not set the quorum`;
  return [
    'All rows may have the same quorum.',
    `Possible causes: ${cause}; the leader ignores its quorum; the run has too few writes, or delays that vary too little.`,
    ...(isSubmission ? ['Set `quorum` in kvctl-mapping.yaml; `kvctl check --print-mapping` prints a draft.'] : []),
  ];
}

/** Returns one response of a load whose writes all failed, and the end of the leader's log, line by line. */
export function failedWriteLines(failed: LabResult['failed_write']): string[] {
  if (failed === undefined) return [];
  const log = failed.log.length === 0 ? [] : ['The last lines that the leader printed:', ...failed.log];
  return [`One of the failed writes got ${failed.response}`, ...log].map(visible);
}

function differencesText(lab: LabResult, { cluster: { followers }, results: rows }: BenchResult): string[] {
  return explainDifferences(lab, { followers, rows });
}

/** Names the quorums that were not measured, with the reason. */
function explainUnmeasuredQuorums({ results }: BenchResult): string[] {
  const rows = results.filter(({ not_set: why }) => why !== undefined);
  const byReason = Map.groupBy(rows, ({ not_set: why = '' }) => why.split('\n')[0] as string);
  return [...byReason].map(([why, group]) => {
    const names = quorums(group.map(({ quorum }) => quorum));
    return `${capitalised(names)} ${group.length === 1 ? 'was' : 'were'} not measured: ${visible(why)}.`;
  });
}

/** Returns the command that tests whether the program is correct; null if its arguments are unknown, as for servers that were running. */
export function checkCommand({ check_args: args }: LabResult): string | null {
  return args === undefined ? null : ['kvctl', 'check', ...args.map((arg) => shellWord(visible(arg)))].join(' ');
}

/** Returns how the program was set up, which other writes it got, and what else was observed. */
export function explainLab(lab: LabResult, sweep: BenchResult | undefined): readonly string[] {
  if (sweep === undefined) return lab.remarks.map(visible);
  const setup = [...settingsText(lab, sweep), ...lab.remarks.map(visible), ...extraWritesText(lab)];
  return [...(setup.length === 0 ? [] : [setup.join(' ')]), ...connectionsText(lab, sweep)];
}

function settingsText(lab: LabResult, { results, cluster }: BenchResult): string[] {
  const { set_with: setWith, has_known_delays: areDelaysKnown } = lab;
  const measured = results.filter(({ not_set: why }) => why === undefined).map(({ quorum }) => quorum);
  if (setWith === undefined || measured.length === 0) return [];
  const quorum = setWith.quorum === null ? 'according to --quorums' : `set with ${visible(setWith.quorum)}`;
  const source = setWith.delays.length === 0 ? 'not set by kvctl' : `set with ${list(setWith.delays.map(visible))}`;
  const delays = areDelaysKnown ? `delays of ${cluster.delay} ms (${source})` : 'unknown delays';
  // With --quorum-cmd or a guessed variable, it is not certain that the program ran with these quorums.
  if (isQuorumRequested(lab))
    return [`kvctl requested ${quorums(measured)} with ${visible(setWith.quorum ?? '')}.`, `The program ran with ${delays}.`];
  return [`The program ran with ${quorums(measured)} (${quorum}) and ${delays}.`];
}

function extraWritesText({ warm_up_writes: warmUp, single_writes: single, experiments = [] }: LabResult): string[] {
  if (warmUp === undefined) return [];
  const experimental = experiments.reduce((sum, { writes }) => sum + writes, 0);
  const parts = ['a few probes'];
  if (warmUp > 0) parts.push(`${warmUp} for the warm-up`);
  if (single !== undefined) parts.push(`${single.writes.length} single ones to see how the leader sends`);
  if (experimental > 0) parts.push(`${experimental} to find the cause of the differences`);
  return [`Writes besides the measured ones: ${list(parts)}.`];
}

function connectionsText({ connections }: LabResult, { cluster: { followers } }: BenchResult): string[] {
  if (connections === undefined || connections.writes === 0) return [];

  const messages = connections.writes * followers;
  if (connections.closed < NOTABLE_CLOSED_FRACTION * messages) return [];
  const closed = `${count(connections.closed, 'connection')} between the leader and its followers`;
  return [`${closed} ended in the last minute of the loads. Reusing connections is faster.`];
}

export function labTitle({ name, has_known_delays: areDelaysKnown }: LabResult, { cluster: { followers, delay } }: BenchResult): string {
  const delays = areDelaysKnown ? `, delay ${delay} ms` : '';
  return `Write quorum and latency of ${visible(name)}: ${count(followers, 'follower')}${delays}`;
}

export function labMethod(lab: LabResult): Readonly<Record<string, string>> {
  const { is_submission: isSubmission, has_known_delays: areDelaysKnown, api } = lab;
  const model = {
    Model:
      'mean of the k-th smallest of N delays, one per follower. It holds for a leader that sends a write to all followers at once ' +
      'and responds after k acknowledgements.',
    'How the leader sends':
      'named only if the curve of one usual way fits the mean latencies clearly best' +
      (lab.single_writes === undefined ? '.' : ', and single writes that were read at the followers do not contradict it.'),
  };
  return {
    Requests: visible(api),
    Program: isSubmission
      ? 'kvctl built and started the containers of its Compose file. Its files were not changed.'
      : 'kvctl did not start the servers.',
    Latency:
      'time from the client’s request to its response, for successful writes only. Each request opens a new connection, as curl does.',
    '95 % interval': '95 % confidence interval of the mean, from ten batches with Student’s t.',
    ...(areDelaysKnown ? model : {}),
    Parity:
      'the keys of a load are read at the leader and at each follower through their HTTP API: after the last response, and again ' +
      'until the followers are in sync or stop changing, for at most two minutes.',
  };
}

/**
 * Returns, for `kvctl compare`, a paragraph about each run that measured the user's own program. `a` and `b` are the runs of the two sides.
 * Runs of one side that have the same text get one paragraph together.
 */
export function programsText(a: readonly RunResult[], b: readonly RunResult[]): string[] {
  return Object.entries({ a, b }).flatMap(([side, results]) => {
    const texts = results.flatMap((result, index) => describeProgram(result).map((text) => ({ text, run: `${index + 1}` })));
    return [...Map.groupBy(texts, ({ text }) => text)].map(([text, group]) => {
      const runs = group.length === results.length ? '' : ` (${list(group.map(({ run }) => run))} of ${results.length})`;
      return `Run ${side}${runs}, ${text}`;
    });
  });
}

function describeProgram({ lab: stored, sweeps: [sweep] }: RunResult): string[] {
  if (stored === undefined || sweep === undefined) return [];
  const lab = labSchema.parse(stored);
  const curve = labCurveOf(lab, sweep);
  const leader = leaderThatFits(curve);
  const latencies = leader === null ? explainProgramLatency(curve) : [`The latencies fit ${leader}.`];
  const sentences = [
    ...(showsNoEffect(lab, sweep.results) ? noEffectText(lab) : latencies),
    ...differencesText(lab, sweep),
    ...connectionsText(lab, sweep),
  ];
  return [`${visible(lab.name)}: ${sentences.join(' ')}`];
}
