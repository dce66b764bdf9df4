/**
 * Names the lines or the bars of a plot. If they differ in exactly one parameter, each name is its value, and the parameter is the title
 * of the names: `delay 100 ms` and `delay 200 ms` become `100` and `200`, below `delay, ms`. Other lines keep their labels.
 */
import type { Parameter } from '../../analysis/schemas/result-schema.ts';
import { PARAMETERS, shownValue } from '../sweep.ts';
import { shortLabels, withoutSharedParts } from './short-labels.ts';

export interface Line {
  /** Identifies it, like `crash, quorum 2`. */
  readonly label: string;
  /** The step that measured it, and its values of the swept parameters; absent if it stands for something else, such as an engine. */
  readonly step?: string;
  readonly swept?: Readonly<Partial<Record<Parameter, string | null | undefined>>>;
}

export interface LineNames {
  /** In the order of the lines. */
  readonly names: readonly string[];
  /** Present if the names are values. */
  readonly title?: string;
}

/** A longer name is shortened. A value only loses what all values share. */
const MAX_NAME = 28;

export function lineNames(lines: readonly Line[]): LineNames {
  const parameter = onlyDifference(lines);
  const texts = lines.map(({ label, swept }) => (parameter === null ? label : shownValue(parameter, `${swept?.[parameter]}`)));
  if (parameter === null) return { names: shortLabels(texts, MAX_NAME) };
  const { noun, unit } = PARAMETERS[parameter];
  return { names: withoutSharedParts(texts, MAX_NAME), title: unit === undefined ? noun : `${noun}, ${unit}` };
}

/** Returns null unless the lines are of one step, and differ in exactly one parameter. */
function onlyDifference(lines: readonly Line[]): Parameter | null {
  const [parameter, ...others] = differingParameters(lines);
  return parameter === undefined || others.length > 0 || hasSeveralSteps(lines) ? null : parameter;
}

/** Returns what the lines differ in, like `step` and `write quorum`. */
export function differenceNouns(lines: readonly Line[]): string[] {
  return [...(hasSeveralSteps(lines) ? ['step'] : []), ...differingParameters(lines).map((parameter) => PARAMETERS[parameter].noun)];
}

function hasSeveralSteps(lines: readonly Line[]): boolean {
  return new Set(lines.map(({ step }) => step)).size > 1;
}

function differingParameters(lines: readonly Line[]): Parameter[] {
  const all = new Set(lines.flatMap(({ swept = {} }) => Object.keys(swept) as Parameter[]));
  return [...all].filter((parameter) => new Set(lines.map(({ swept }) => swept?.[parameter])).size > 1);
}
