import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import type { RunKind } from '../../../src/bench/report/kinds/run-kind.ts';
import type { Format } from '../../../src/cli/options/parsers.ts';
import { Output } from '../../../src/cli/output/output.ts';
import { showRun } from '../../../src/cli/views/run.ts';
import { recorder } from '../../support/recorder.ts';

interface Printing {
  readonly hasColor?: boolean;
  readonly isWide?: boolean;
  readonly hasReport?: boolean;
  readonly runKind?: RunKind | undefined;
}

/** Returns what is printed on stdout. `columns` is the width of the terminal; by default stdout is not a terminal. */
export function printed(
  result: RunResult,
  format: Format,
  columns?: number,
  { hasColor = false, isWide = false, hasReport = true, runKind }: Printing = {},
): string {
  const { told, stream: stdout } = recorder(columns);
  if (columns === 80) stdout.rows = 24;
  const color = hasColor ? 'always' : 'never';
  const out = new Output({ format, color, isQuiet: false, isWide }, { stdout, stderr: process.stderr, env: {} });
  out.result(
    showRun(out, {
      result,
      runKind,
      folder: '/runs/x',
      hasReport,
      plot: result.kind === 'bench' ? '/runs/x/charts/latency-vs-quorum.png' : null,
    }),
  );
  return told.text;
}
