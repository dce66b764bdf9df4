/** What every report says about its method, its machine, and how to repeat it. */

import { describeUnrepeated } from '../analysis/repeatability.ts';
import type { RunResult } from '../analysis/schemas/result-schema.ts';
import { type Block, type ReportSection, type Terms, textBlocks } from './document.ts';
import type { ReportInput } from './input.ts';

export function referenceSections(
  method: Terms,
  { environment, command }: Pick<ReportInput, 'environment' | 'command'>,
  result?: RunResult,
): ReportSection[] {
  const repetition: Block = { kind: 'command', label: 'Repeat this run with the same delays', command };
  const remarks = result === undefined ? [] : textBlocks(unrepeatedSettingsNote(result));
  return [
    { title: 'How it was measured', level: 'reference', blocks: [{ kind: 'terms', terms: method }] },
    { title: 'Environment', level: 'reference', blocks: [{ kind: 'terms', terms: environment }, repetition, ...remarks] },
  ];
}

/** Formats the start of a run, which is given in ISO 8601, like `2025-11-21 01:45 UTC`. */
export function startText(startedAt: string): string {
  return startedAt.replace(/T(\d\d:\d\d):[\d.]+Z$/, ' $1 UTC');
}

/** Returns a note on the settings of a running cluster that the command would not repeat; null if there are none. */
function unrepeatedSettingsNote({ cluster_settings: settings, sweeps }: RunResult): string | null {
  const [first] = sweeps;
  if (settings === undefined || first === undefined || first.results.length === 0) return null;
  return describeUnrepeated(settings, first.cluster);
}
