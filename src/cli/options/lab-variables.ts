/** The variables of the lab assignment, which are the defaults of --quorum and --delay for a new cluster. */
import type { ClusterSpec, ClusterSpecInput } from '../../cluster/spec/spec.ts';
import { KvctlError } from '../../lib/errors.ts';
import { list } from '../../lib/text.ts';
import { DELAY_BOUND, defaultMaxDelayMs, describeNumberSetting, parseNumberSetting } from '../../store/api/settings.ts';
import type { Output } from '../output/output.ts';
import { usage } from './parsers.ts';

const VARIABLES = { quorum: ['WRITE_QUORUM'], delay: ['MIN_DELAY_MS', 'MAX_DELAY_MS'] } as const;

export type LabOption = keyof typeof VARIABLES;

/** Returns the variables that are set for those of the options that the user has not typed. */
export function variablesFor(typed: Pick<ClusterSpecInput, LabOption>, options: readonly LabOption[]): string[] {
  return options.flatMap((option) => (typed[option] === undefined ? VARIABLES[option].filter(textOf) : []));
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
  return spec;
}

/** Returns the value of --delay. A bound that is not set has the same default as in a node. Throws `usage`. */
export function delayOfVariables(): string {
  const min = boundIn('MIN_DELAY_MS', 0);
  const max = boundIn('MAX_DELAY_MS', defaultMaxDelayMs(min));
  if (min > max) throw usage(`MIN_DELAY_MS: expected at most MAX_DELAY_MS, ${max}, got ${min}`);
  return min === max ? `${min}` : `${min}-${max}`;
}

function boundIn(name: string, byDefault: number): number {
  const range = { ...DELAY_BOUND, default: byDefault };
  const bound = textOf(name) === '' ? byDefault : parseNumberSetting(textOf(name), range);
  if (bound === null) throw usage(`${name}: expected ${describeNumberSetting(range)}, got ${JSON.stringify(textOf(name))}`);
  return bound;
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
