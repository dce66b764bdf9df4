/** Runs an experiment as its command does, but without a report, and returns all that does not depend on the speed of the machine. */

import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { onTestFinished, vi } from 'vitest';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { CLUSTER_MODE } from '../../../src/cli/bench/cluster.ts';
import { DURABILITY_MODE } from '../../../src/cli/bench/durability.ts';
import { addBenchOptions, type BenchOptions } from '../../../src/cli/bench/options.ts';
import type { Context } from '../../../src/cli/context.ts';
import { type ExperimentOptions, runAndPrint } from '../../../src/cli/experiment/run-and-print.ts';
import { Output } from '../../../src/cli/output/output.ts';
import type { ShownStep } from '../../../src/cli/output/progress.ts';
import { engines } from '../../support/engines.ts';
import { recorder } from '../../support/recorder.ts';
import type { Home } from '../kvctl.ts';

/** Prints each step with all that a terminal shows of it, one after the other. */
class Watched extends Output {
  /** Whether a run is inconclusive depends on the machine. */
  override verdict(): void {}

  override async steps(steps: readonly ShownStep[]): Promise<void> {
    for (const { title, run } of steps) {
      const said = [title];
      const done = run({ detail: (text) => said.push(text), title: (text) => said.push(`✔ ${text}`) });
      await done.finally(() => this.note(said.join(' | ')));
    }
  }
}

/** `said` returns what was printed on stderr. */
export function watchedContext(signal = new AbortController().signal) {
  const [stdout, stderr] = [recorder(), recorder()];
  const streams = { stdout: stdout.stream, stderr: stderr.stream as never, env: {} };
  const out = new Watched({ format: 'json', color: 'never', isQuiet: false }, streams);
  const context: Context = {
    engines,
    clusterName: 'default',
    isLocal: false,
    acceptsAnyProtocol: false,
    usedCluster: null,
    remote: null, // Otherwise a test would use the containers that a developer has started in the repository.
    isClusterNamed: true,
    extensions: [],
    isNameTyped: true,
    mustBeQuick: false,
    isLeaderTyped: false,
    out,
    signal,
    setCleanUpMessage() {},
    setInterruptMessage() {},
    forwardSignals() {},
    stdin: process.stdin,
  };
  return { context, said: () => stderr.told.text.trimEnd() };
}

/** Returns what `kvctl bench` would do with these words. */
export function benchWith(words: readonly string[]): (context: Context) => Promise<ExperimentOptions> {
  const command = new Command().exitOverride();
  addBenchOptions(command);
  const options = command.parse(words, { from: 'user' }).opts<BenchOptions>();
  const mode = options.durability ? DURABILITY_MODE : CLUSTER_MODE;
  return async (context) => ({ ...(await mode.prepare(context, options)), args: words });
}

export async function watch(home: Home, optionsOf: (context: Context) => Promise<ExperimentOptions>, signal?: AbortSignal) {
  vi.stubEnv('KVCTL_HOME', home.path).stubEnv('KVCTL_WARM_UP_WRITES', '3');
  onTestFinished(() => void vi.unstubAllEnvs());
  const folder = mkdtempSync(join(home.path, 'run-'));
  const { context, said } = watchedContext(signal);
  const exitCode = await runAndPrint(context, { ...(await optionsOf(context)), description: [], out: folder, report: false });
  const textOf = (file: string) => readFileSync(join(folder, file), 'utf8').trimEnd();
  const linesOf = <T>(file: string): T[] => JSON.parse(`[${textOf(file).replaceAll('\n', ',')}]`);
  const result: RunResult = JSON.parse(textOf('summary.json'));
  return { exitCode, result, textOf, linesOf, progress: steady(said()) };
}

/** Leaves out counts of requests, which are drawn when there is time, and the order in which nodes start. */
const steady = (progress: string) =>
  progress
    .replace(/ \| (?:\d+\/\d+ (?:writes|requests)|\d+ (?:requests|warm-up writes) done)|(?<=^starting \d nodes).*|^\n/gm, '')
    .replace(/(?<=mean |after )[\d.]+ m?s|[\d.]+(?= writes\/s| % were| messages)/g, '…');

/** Returns the settings of a row and its findings. The counts are left out if something happened during its load. */
export function rowText(row: Row, hasCounts = row.leaders === undefined): string {
  const { requests, successes, dropped, reads, replication_samples: acks, replication_unacked: unacked, floor_ms: floor } = row;
  const { match, lag, mismatch, unreachable } = row.parity_at_last_ack;
  const counts = `${successes} of ${requests} writes, ${dropped} dropped, ${reads?.successes ?? 'no'} reads, ${acks} acks, ${unacked} missing`;
  const isShare = (share: number | null) => share !== null && share >= 0 && share <= 1;
  return [
    `${row.row}: quorum ${row.quorum}, delay ${row.delay}, model ${row.model_ms?.toFixed(1) ?? 'none'}`,
    hasCounts && `floor ${floor?.toFixed(1) ?? 'none'}, ${counts}, ${match + lag} sound, ${mismatch} wrong, ${unreachable} away`,
    hasCounts && row.settle_ms === null && 'never in sync',
    hasCounts && !(isShare(row.generator_busy) && isShare(row.leader_busy)) && 'load unknown',
    row.leaders && `led by ${row.leaders}, lost ${row.lost ?? 'unknown'}`,
    ...row.reasons.filter((reason) => /(changed|back|away|over) meanwhile/.test(reason)),
  ]
    .filter(Boolean)
    .join(', ');
}
