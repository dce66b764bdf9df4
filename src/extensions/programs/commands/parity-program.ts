/** `kvctl parity DIRECTORY`: writes to the user's own program with the settings that it has, and compares its followers with the leader. */

import { LAB_LOAD } from '../../../bench/plan/load.ts';
import { keyOf } from '../../../bench/plan/mix.ts';
import type { Context } from '../../../cli/context.ts';
import type { ParityRow } from '../../../cluster/model/parity-schema.ts';
import { formatDistribution } from '../../../lib/distribution.ts';
import { Prng } from '../../../lib/prng.ts';
import { count, list, visible } from '../../../lib/text.ts';
import { assignments } from '../labs/api/exchange.ts';
import type { Variables } from '../labs/compose/settings.ts';
import type { FileSettings } from '../labs/submission/file-settings.ts';
import type { Program, ProgramOptions } from '../options/program.ts';
import { failedWriteLines } from '../report/program.ts';
import { exampleOfDifference, explainDifferences } from '../report/program-differences.ts';
import { type CauseExperiment, findCause } from '../testbed/cause-experiment.ts';
import { failedWriteOf } from '../testbed/failed-write.ts';
import { doubtAfter, settle, withoutDoubtfulMatches } from '../testbed/settle.ts';
import { freshPrefix, LabWriter } from '../testbed/writes.ts';
import { planProgram } from './plan-program.ts';

/** Enough that writes of the same key are often concurrent, which shows followers that keep the wrong one. */
const WRITES = 200;

/** How the program ran, for the JSON document. */
interface ParityRun {
  /** Null if it is unknown, like `delay`. */
  readonly quorum: number | null;
  /** As in `--delay`. */
  readonly delay: string | null;
  readonly writes: number;
  readonly acknowledged: number;
  /** Null if no follower stayed different. */
  readonly experiment: CauseExperiment | null;
}

export interface ProgramParity {
  readonly rows: readonly ParityRow[];
  /** Why followers that matched are unknown in `rows`, as a clause; null if matches count. */
  readonly whyNotChecked: string | null;
  readonly run: ParityRun;
  /** The quorum, the delays and the writes, one line each. */
  readonly settings: string;
  /** Paragraphs with the cause of the differences and an example; none if no follower stayed different. */
  readonly explanation: readonly string[];
}

/** Starts the program for the comparison. Throws the errors of `planProgram`. */
export async function compareProgram(
  context: Context,
  program: Program,
  options: Omit<ProgramOptions, 'quorums' | 'delay'>,
  seed: number,
): Promise<ProgramParity> {
  const { out, signal } = context;
  const { about, file, start } = await planProgram(context, program, { ...options, quorums: [0], delay: null, load: LAB_LOAD, seed });
  const opening = about.isSubmission ? `building and starting ${visible(about.name)}` : 'looking at the servers';
  const lab = await out.step(opening, ({ detail }) => start({ signal, onStep: detail, keepsSettings: true }));
  try {
    const [writer, prefix, prng] = [new LabWriter(lab, signal), freshPrefix(), new Prng(seed)];
    const planned = Array.from({ length: WRITES }, (_, index) => ({ key: prefix + keyOf(index, LAB_LOAD.keys, prng), value: `v${index}` }));
    await out.step(`making ${WRITES} writes`, ({ detail }) =>
      writer.writeAll(planned, LAB_LOAD.concurrency, (done) => detail(count(done, 'write'))),
    );
    const acknowledged = writer.writes.filter(({ ok }) => ok).length;
    const failed = acknowledged === 0 && writer.lastFailure !== null ? await failedWriteOf(lab, writer.lastFailure) : undefined;
    const replicas = await out.step('comparing the replicas', () => settle(lab, writer.writes, signal));
    signal.throwIfAborted();
    const whyNotChecked = doubtAfter(replicas, lab.whyUnreadable);
    const { settled: rows, example } = withoutDoubtfulMatches(replicas, whyNotChecked);
    const quorum = file?.quorum ?? null;
    const experiment =
      example === null ? null : await out.step('looking for the cause of the differences', () => findCause(lab, quorum, signal));
    const findings = {
      differences: example === null ? [] : [{ row: '', ...example }],
      experiments: experiment === null ? [] : [experiment],
    };
    const shown = exampleOfDifference(findings);
    const causes = explainDifferences(findings, { followers: lab.servers.followers.length, rows: [] });
    const run = { quorum, delay: lab.delay === null ? null : formatDistribution(lab.delay), writes: WRITES, acknowledged, experiment };
    return {
      rows,
      whyNotChecked,
      run,
      settings: [...settingLines(file), ...writeLines(run), ...lab.remarks, ...failedWriteLines(failed)].join('\n'),
      explanation: shown === null ? [] : [causes.join(' '), shown.sentence, out.reportTable(shown.table)],
    };
  } finally {
    await lab.close();
  }
}

/** `file` is null for servers that were already running. */
function settingLines(file: FileSettings | null): string[] {
  if (file === null) return ['quorum  unknown: that of the running servers', 'delays  unknown: those of the running servers'];
  const text = (value: string | null, variables: Variables): string => {
    const given = list(assignments(variables).map(visible));
    if (given === '') return 'unknown: the Compose file has no variable for this';
    return value === null ? `${given} in the Compose file` : `${value} (${given} in the Compose file)`;
  };
  return [
    `quorum  ${text(file.quorum === null ? null : count(file.quorum, 'follower'), file.quorumVariables)}`,
    `delays  ${text(file.delay === null ? null : `${formatDistribution(file.delay)} ms`, file.delayVariables)}`,
  ];
}

function writeLines({ writes, acknowledged, experiment }: ParityRun): string[] {
  const others = ['a few probes', ...(experiment === null ? [] : [`${experiment.writes} to find the cause of the differences`])];
  return [`writes  ${acknowledged} of ${writes} acknowledged, ${LAB_LOAD.concurrency} at a time`, `        also ${list(others)}`];
}
