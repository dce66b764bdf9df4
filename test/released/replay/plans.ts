/** The facts of a plan. Estimated durations are not among them, and of a sentence only its figures are. */
import { isObject, show, valuesOf } from './documents.ts';

interface Plan {
  readonly steps?: readonly { step: string; kind: string; title: string; model_ms: number | null }[];
  readonly expectations?: readonly { step: string; threshold: string }[];
  readonly forecast?: readonly { quorum: number; model_ms: number | null }[];
  readonly schedule?: readonly { at_ms: number; for_ms: number; fault: string }[];
}

const SETTINGS =
  /^plan (?:\.seed|\.for_ms|\.target|\.cluster\.(?!name|port)\w+|\.answer\.recommended)$|\[0\]\.environment\.(?!\w*(?:PORT|URL|NODES|DIR))\w+$/;

const DURATION = /[\d.]{1,20} (?:ms|s|min|h)\b/g;

const rounded = (ms: number | null): number | null => (ms === null ? null : Number(ms.toPrecision(3)));

/** Returns the numbers and the nodes of a sentence. */
const figuresIn = (text: string): string[] => text.match(/\bn?\d+(?:\.\d+)?/g) ?? [];

export function factsOfPlan(plan: Plan): string[] {
  const { steps, expectations = [], forecast = [], schedule } = plan;
  const faults = schedule?.map(({ at_ms, for_ms, fault }) => [`${at_ms}+${for_ms}`, ...fault.split(' ', 1), ...figuresIn(fault)].join(' '));
  return [
    ...valuesOf(plan, 'plan ', SETTINGS),
    ...(steps === undefined ? [] : factsOfPlannedSteps(steps)),
    ...expectations.map(({ step, threshold }) => `expects ${show(step)} ${show(threshold)}`),
    ...forecast.map(({ quorum, model_ms }, index) => `forecast ${index} = quorum ${quorum} waits ${rounded(model_ms)}`),
    ...(faults === undefined ? [] : [`schedule = ${show(faults.join(', '))}`]),
  ];
}

/** Returns false for the steps that kvctl adds between the rows of a sweep. */
export const isOfUser = ({ kind }: { readonly kind: string }): boolean => kind !== 'cluster' && kind !== 'undo';

function factsOfPlannedSteps(all: NonNullable<Plan['steps']>): string[] {
  const steps = all.filter(isOfUser);
  const loads = steps.filter(({ kind }) => kind === 'measure');
  return [
    `steps = ${show(steps.map(({ kind, step }) => `${kind}: ${step}`))}`,
    `latencies = ${show(loads.map(({ model_ms }) => rounded(model_ms)))}`,
    ...steps.flatMap(({ step, title }) => figuresIn(title.replace(DURATION, '')).map((figure) => `step ${show(step)} mentions ${figure}`)),
  ];
}

/** `--set` finds a step of an included scenario by its position or its name, and then a field of it. */
export function factsOfSteps(steps: readonly unknown[]): string[] {
  return steps.flatMap((step, index) => {
    const fields = isObject(step) ? Object.entries(step).map(([field, value]) => (field === 'name' ? `the name ${value}` : field)) : [step];
    return fields.map((field) => `steps.${index} has ${field}`);
  });
}
