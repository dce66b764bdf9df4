/** The variables of the lab assignment, which are the defaults of --quorum and --delay for a new cluster. */
import type { ClusterSpec, ClusterSpecInput } from '../../cluster/spec/spec.ts';
import { KvctlError } from '../../lib/errors.ts';
import { list } from '../../lib/text.ts';
import { NATIVE } from '../../store/api/dialect-header.ts';
import { translateDelays } from '../../store/api/labs/environment.ts';
import { DELAY_BOUND, defaultMaxDelayMs, describeNumberSetting, parseNumberSetting } from '../../store/api/settings.ts';
import type { Output } from '../output/output.ts';
import { usage } from './parsers.ts';

export type LabOption = 'quorum' | 'delay';

const BOUNDS = ['MIN_DELAY_MS', 'MAX_DELAY_MS'];

/** Reads the bounds of the delay as a container does. */
function readBounds(): ReturnType<typeof translateDelays> {
  return translateDelays(NATIVE, Object.fromEntries([...BOUNDS, 'MIN_DELAY', 'MAX_DELAY'].map((name) => [name, textOf(name)])));
}

/** Returns the variables that give the option its value. */
function variablesOf(option: LabOption): string[] {
  if (option === 'quorum') return ['WRITE_QUORUM'].filter(textOf);
  const { givenAs } = readBounds();
  return BOUNDS.map((bound) => givenAs.get(bound) ?? bound).filter(textOf);
}

/** Returns the variables that are set for those of the options that the user has not typed. */
export function variablesFor(typed: Pick<ClusterSpecInput, LabOption>, options: readonly LabOption[]): string[] {
  return options.flatMap((option) => (typed[option] === undefined ? variablesOf(option) : []));
}

/** Says which variables have no effect, because the cluster of this name exists. */
export function noteUnusedVariables(out: Output, typed: Pick<ClusterSpecInput, LabOption>, name: string): void {
  const unused = variablesFor(typed, ['quorum', 'delay']);
  if (unused.length > 0) out.note(`not using ${list(unused)}, because cluster "${name}" exists and keeps its settings`);
}

/**
 * Returns the spec of a new cluster, and says which of its values come from variables. Throws `usage`, which names the variable.
 * @param options those that the command takes from variables
 */
export function specWithVariables(
  out: Output,
  typed: ClusterSpecInput,
  options: readonly LabOption[],
  parse: (input: ClusterSpecInput) => ClusterSpec,
): ClusterSpec {
  const taken = options.filter((option) => variablesFor(typed, [option]).length > 0);
  const sourceOf = (option: LabOption): string => list(variablesFor(typed, [option]));
  const quorum = taken.includes('quorum') ? quorumOfVariable() : typed.quorum;
  const delay = taken.includes('delay') ? delayOfVariables() : typed.delay;
  let spec: ClusterSpec;
  try {
    spec = parse({ ...typed, quorum, delay });
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    const option = taken.find((each) => error.detail.option === `--${each}`);
    if (option === undefined) throw error;
    throw usage(`${sourceOf(option)}: ${error.finding.replace(`omit --${option}`, 'unset it')}`);
  }
  const values = { quorum: `write quorum ${spec.quorum}`, delay: `delay ${spec.delay} ms` };
  if (taken.length > 0) out.once('note', `using ${taken.map((option) => `${values[option]} from ${sourceOf(option)}`).join(', and ')}`);
  if (taken.includes('delay')) for (const override of readBounds().overrides) out.once('warn', override);
  return spec;
}

/** Returns the value of --delay. A bound that is not set has the same default as in a node. Throws `usage`. */
export function delayOfVariables(): string {
  const { environment, givenAs, errors } = readBounds();
  if (errors.length > 0) throw usage(errors.join('; '));
  const nameOf = (bound: string): string => givenAs.get(bound) ?? bound;
  const boundIn = (bound: string, byDefault: number): number => {
    const range = { ...DELAY_BOUND, default: byDefault };
    const ms = environment[bound] ? parseNumberSetting(environment[bound], range) : byDefault;
    if (ms === null)
      throw usage(`${nameOf(bound)}: expected ${describeNumberSetting(range)}, got ${JSON.stringify(textOf(nameOf(bound)))}`);
    return ms;
  };
  const min = boundIn('MIN_DELAY_MS', 0);
  const max = boundIn('MAX_DELAY_MS', defaultMaxDelayMs(min));
  if (min > max) throw usage(`${nameOf('MIN_DELAY_MS')}: expected at most ${nameOf('MAX_DELAY_MS')}, ${max}, got ${min}`);
  return min === max ? `${min}` : `${min}-${max}`;
}

function quorumOfVariable(): number {
  const text = textOf('WRITE_QUORUM');
  if (!/^\d{1,9}$/.test(text)) throw usage(`WRITE_QUORUM: expected a number of followers, got ${JSON.stringify(text)}`);
  return Number(text);
}

/** An empty variable counts as unset. */
function textOf(name: string): string {
  return process.env[name]?.trim() ?? '';
}
