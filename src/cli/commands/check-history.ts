/** `kvctl check-history FILE`: judges a history that clients of any system recorded. The judges run in a thread of their own. */

import { basename } from 'node:path';
import type { Command } from 'commander';
import { judgeInThread } from '../../bench/checker/judge-thread.ts';
import { historyHtml } from '../../bench/report/history/html.ts';
import { historyWarnings } from '../../bench/report/history/text.ts';
import { requireWritablePageFile, writePage } from '../../bench/run-folder/overwrite-guard.ts';
import { type HistoryVerdict, JUDGES, type JudgeName } from '../../history/judgement.ts';
import { readFileWithin, readStream, textOf } from '../../io/incoming.ts';
import { decoderFor } from '../../lib/decode.ts';
import { EXIT } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { durationOption, examples, path, someOf, usage } from '../options/parsers.ts';
import { promptForStdin } from '../options/stdin.ts';
import { showJudgement } from '../views/history-check.ts';

interface CheckHistoryOptions {
  readonly only?: readonly JudgeName[];
  /** Longest duration of judging, in ms. */
  readonly timeout: number;
  readonly html?: string;
}

const DEFAULT_TIMEOUT_MS = 60_000;
/** About three million events. Judging takes about seven times as much memory. */
const MAX_BYTES = 256 * 2 ** 20;
const EXIT_OF: Readonly<Record<HistoryVerdict, number>> = { ok: EXIT.ok, violation: EXIT.violation, unknown: EXIT.inconclusive };

const EXAMPLES = examples(
  'kvctl check-history history.ndjson',
  'kvctl check-history store/latest/history.edn',
  'kvctl check-history history.ndjson --html history.html -o json',
  'zcat old.ndjson.gz | kvctl check-history - --timeout 5m',
);

export function describe(command: Command): void {
  command
    .argument('<file>', "events in JSON, or Jepsen's history.edn; - reads stdin")
    .addOption(durationOption('--timeout <duration>', 'timeout of the checker; undecided results are unknown', DEFAULT_TIMEOUT_MS))
    .option('--only <checks>', 'run only these checks, for example linearizability,zones', someOf(JUDGES))
    .option('--html <file>', 'also write an HTML page with a timeline of each violation (or of a valid order if there is none)', path)
    .addHelpText(
      'after',
      `${EXAMPLES}

An event: {"time":17000,"process":3,"type":"invoke","f":"write","key":"a","value":1}
  time     nanoseconds of one clock; without it, the order of the file counts
  type     invoke, ok, fail (did not happen) or info (outcome unknown)
  f        read, write, cas (value: [from, to]) or delete
  key      absent at first, and read as null; without it, there is one register
Optional: index, version, node, error. Events of the process "nemesis" are shown, not checked.
Checks: ${JUDGES.join(', ')}.
${exitCodes({ 3: null, 5: 'not decided in time, or no read to check' })}`,
    );
}

export async function run(context: Context, options: CheckHistoryOptions, file: string): Promise<number> {
  const { out } = context;
  const { only = null, timeout: timeoutMs, html } = options;
  if (html !== undefined) requireWritablePageFile('--html', html, file);
  const bytes = await read(context, file);
  const name = file === '-' ? 'stdin' : basename(file);
  const answer = await out.step(`checking ${name}`, () => judgeInThread({ bytes, only, timeoutMs }));
  if (answer.kind === 'refused') throw usage(`${name}: ${answer.message}`);
  const { judgement } = answer;
  for (const assumption of judgement.assumptions ?? []) out.note(assumption);
  for (const warning of historyWarnings(judgement)) out.warn(warning);
  if (html !== undefined) await writePage('--html', html, historyHtml(judgement, name), context.signal);
  out.result(showJudgement(out, judgement));
  return EXIT_OF[judgement.verdict];
}

async function read({ stdin, out }: Context, file: string): Promise<Uint8Array> {
  if (file === '-') promptForStdin({ stdin, out }, 'the history');
  const bytes =
    file === '-'
      ? await readStream(stdin, 'the history from stdin', MAX_BYTES)
      : await readFileWithin(file, MAX_BYTES, `to read the history ${file}`);
  // The checker's thread decodes UTF-8 line by line.
  return decoderFor(bytes, { isStrict: true }).encoding === 'utf-8' ? bytes : Buffer.from(textOf(bytes, file));
}
