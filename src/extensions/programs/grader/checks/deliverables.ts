/** The checks of what a submission contains besides its servers: the integration test, and the analysis of the latencies by quorum. */

import { list } from '../../../../lib/text.ts';
import type { ProgramRun } from '../../labs/servers.ts';
import { type Check, type CheckFinding, doesNotApply, type Figures, failed, pass, unknown } from '../harness/check.ts';
import type { SystemUnderTest } from '../harness/system-under-test.ts';
import { type CurveVerdict, compareCurves } from '../inference/latency-curve.ts';
import { medianOf } from '../inference/robust-stats.ts';
import { NOT_PREPARED } from '../submission/integration-test.ts';
import type { LatencyTable } from '../submission/latency-table.ts';

const NO_FILES = 'Only a submission that is given as a directory has one.';

export const ANALYSIS: Check = {
  id: 'analysis',
  part: 'files',
  title: 'The latencies in the analysis fit those that kvctl measured',
  about:
    'The assignment asks for the mean latency at each write quorum. ' +
    'kvctl sets delays of its own, so it compares how the latency changes with the quorum, and not the values.',
  needs: ['writes', 'followers'],
  allowsSplit: true,
  run: async (context) => {
    const { subject } = context;
    const { handedIn, ownDelay = null } = subject.target;
    if (handedIn === undefined) return doesNotApply(NO_FILES);
    const { tables, plots, runs } = handedIn;
    if (tables.length === 0 && plots.length === 0 && runs.length > 0)
      return unknown('Not compared: the only tables and plots that were found are in run folders, which kvctl generated.');
    if (tables.length === 0 && plots.length === 0)
      return unknown('Not compared: no table with latencies by quorum was found in a CSV, JSON or Markdown file, and no plot.');
    const measured = await latencyByQuorum(subject);
    const figuresWith = (table?: LatencyTable) =>
      [...measured].map(([quorum, ms]) => ({ quorum, kvctl_ms: rounded(ms), ...theirsAt(table, quorum) }));
    if (tables.length === 0)
      return unknown(
        `Not compared: kvctl cannot read pictures, and found no table in a CSV, JSON or Markdown file. ${curveText(measured)}`.trim(),
        figuresWith(),
      );
    const spreadMs = ownDelay?.kind === 'uniform' ? ownDelay.max - ownDelay.min : null;
    const compared = tables.map((table) => ({ table, verdict: verdictOn(table, measured, spreadMs) }));
    const best = ['fits', 'unclear', 'differs'].flatMap((kind) => compared.filter(({ verdict }) => verdict.kind === kind))[0];
    const { table, verdict } = best as (typeof compared)[0];
    const figures = figuresWith(table);
    const values = `${tableText(table)} ${curveText(measured)}`.trim();
    if (verdict.kind === 'fits') return pass(values, figures);
    if (verdict.kind === 'differs' && context.isTimed && (await context.timing()).diagnosis.kind === 'unclear')
      return unknown(`Not compared: the latencies that kvctl measured may be noise (see at-quorum). ${values}`, figures);
    return verdict.kind === 'differs'
      ? failed('other experiment', `${verdict.why} ${values}`, [], figures)
      : unknown(`Not compared: ${verdict.why} ${values}`, figures);
  },
};

/** A table whose numbers can be read in two ways never differs. */
export function verdictOn(
  { latencies, isAmbiguous }: LatencyTable,
  measured: ReadonlyMap<number, number>,
  spreadMs: number | null,
): CurveVerdict {
  const verdict = compareCurves(latencies, measured, spreadMs);
  return verdict.kind === 'differs' && isAmbiguous
    ? { kind: 'unclear', why: 'The commas in its numbers may separate thousands or decimals.' }
    : verdict;
}

/** Writes at each quorum. */
const WRITES = 40;

/**
 * Returns the median latency at every quorum that can be set. Reads at the followers would slow the writes down, so there are
 * none. A median is not affected by a few writes that the machine delays.
 */
async function latencyByQuorum(subject: SystemUnderTest): Promise<ReadonlyMap<number, number>> {
  const measured = new Map<number, number>();
  for (let quorum = 1; subject.canSetQuorum && quorum <= subject.followers.length; quorum++) {
    await subject.useQuorum(quorum);
    // A leader that refuses this quorum has another one.
    if (subject.quorum !== quorum) continue;
    subject.onDetail(`measuring the latency at a write quorum of ${quorum}`);
    const { replies } = await subject.writeAll(subject.newKeys('latency', WRITES));
    const times = replies.flatMap(({ outcome, sentMs, endMs }) => (outcome === 'success' ? [endMs - sentMs] : []));
    if (times.length > 0) measured.set(quorum, medianOf(times));
  }
  return measured;
}

function theirsAt(table: LatencyTable | undefined, quorum: number): Figures {
  const latency = table?.latencies.get(quorum);
  return table === undefined ? {} : { [`${table.name}${table.isInMs ? ' (ms)' : ''}`]: latency === undefined ? null : rounded(latency) };
}

function tableText({ name, column, latencies, isInMs }: LatencyTable): string {
  const values = [...latencies].map(([quorum, latency]) => `${quorum}: ${rounded(latency)}${isInMs ? ' ms' : ''}`);
  return `Latency by quorum in ${name}${column === null ? '' : ` (${column})`}: ${values.join(', ')}.`;
}

/** Returns a sentence with the measured latencies, for people who compare a plot with them. */
function curveText(measured: ReadonlyMap<number, number>): string {
  return measured.size === 0 ? '' : `Measured by kvctl: ${[...measured].map(([quorum, ms]) => `${quorum}: ${rounded(ms)} ms`).join(', ')}.`;
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}

export const INTEGRATION_TEST: Check = {
  id: 'integration-test',
  part: 'files',
  title: "The submission's integration test passes",
  about:
    'kvctl starts the servers with the settings of the Compose file, and runs the test in a container beside them. ' +
    'The test reaches a server by the name of its service. A test file can also use the published ports on localhost.',
  needs: [],
  run: async ({ subject }) => {
    const { handedIn } = subject.target;
    if (handedIn === undefined) return doesNotApply(NO_FILES);
    const { test } = handedIn;
    if (test.kind === 'none') return unknown(`Not found: ${test.why}.`);
    if (test.kind === 'not-run') return unknown(`Not run: ${test.why}.`);
    subject.onDetail('running the integration test of the submission');
    const [what, missingDependencies] =
      test.kind === 'service' ? [`The service ${test.service}`, test.missingDependencies] : [test.files.join(', '), []];
    return findingOf(what, await handedIn.runTest(), missingDependencies);
  },
};

/**
 * What programs print if the container lacks something, which says nothing about the servers. "Not found" counts only from a
 * shell, because HTTP clients and assertions say it of keys.
 */
const MISSING = [
  /^.*(ModuleNotFoundError|No module named|Cannot find (module|package)|command not found|could not install).*$/gim,
  /^([^:\n]{0,500}[/.])?(ba|da|a)?sh: (line )?(\d+: )?(exec: )?[^:\n]{1,500}: not found$/gm,
  // A program that Python or Node.js could not start. Files have a dot or a slash in their names.
  /^.*(No such file or directory: '[\w-]+'|spawn [\w-]+ ENOENT).*$/gm,
];
const NO_SERVER = [
  /^.*(ECONNREFUSED|ENOTFOUND|EAI_AGAIN).*$/gm,
  /^.*(connection refused|name or service not known|name resolution|could not resolve).*$/gim,
];
/** The exit code of a program that was killed, as the kernel does if the memory of a container is full. */
const KILLED = 137;
/** Pytest ends with this code if it finds no test. */
const NO_TESTS = 5;

/** `missingDependencies` are the services that the test needs and did not have. */
export function findingOf(
  what: string,
  { exitCode, output, seconds }: ProgramRun,
  missingDependencies: readonly string[] = [],
): CheckFinding {
  // The last one is the reason: what came before may have been tried in vain.
  const line = (patterns: readonly RegExp[]) =>
    patterns
      .flatMap((pattern) => output.match(pattern) ?? [])
      .at(-1)
      ?.trim()
      .slice(0, 200);
  if (exitCode === null) return unknown(`Not finished: ${what} was still running after ${seconds} s, and kvctl stopped it.`);
  if (exitCode === 0) return pass(`${what} ended without an error.`);
  if (exitCode === KILLED)
    return unknown(`Not finished: ${what} was killed (exit code ${KILLED}), as happens at the memory limit of its container.`);
  const missing = line(MISSING);
  if (missing !== undefined || exitCode === NOT_PREPARED)
    return {
      ...unknown(`Not run: the container lacks something that ${what} needs: ${missing ?? output}`),
      isPrevented: exitCode === NOT_PREPARED,
    };
  if (exitCode === NO_TESTS && /no tests ran/i.test(output)) return unknown(`Not run: pytest found no test in ${what}.`);
  const refused = line(NO_SERVER);
  if (refused !== undefined)
    return unknown(
      `Not decided: ${what} reached no server at one of its addresses: ${refused}. ` +
        'Use the names of the services. Test files can also use the published ports.',
    );
  if (missingDependencies.length > 0)
    return unknown(
      `Not decided: ${what} ended with the exit code ${exitCode}. ` +
        `It depends on ${list(missingDependencies)}, and kvctl only starts the servers and the test.`,
    );
  return { ...failed('test order', `${what} ended with the exit code ${exitCode}.`, []), output };
}
