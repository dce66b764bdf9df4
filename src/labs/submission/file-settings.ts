/** The write quorum and the delays with which a submission runs if kvctl changes nothing. Pure. */
import type { Distribution } from '../../lib/distribution.ts';
import type { Ms } from '../../lib/units.ts';
import { boundsIn, type ComposeSettings, type DelaySettings, MS_OF, type Variables } from '../compose/settings.ts';

/** The delays of a lab's program: each is between two bounds. */
export type DelayRange = Extract<Distribution, { kind: 'uniform' | 'constant' }>;

export interface FileSettings {
  /** Null unless the Compose file sets it to a whole number. */
  readonly quorum: number | null;
  /** Null unless the Compose file sets both bounds, and their unit is known. */
  readonly delay: DelayRange | null;
  /** An upper bound of the delays, which counts an unknown unit as seconds; 0 if there is none. */
  readonly longestDelayMs: Ms;
  /** The variables for the quorum and for the delays that the Compose file sets, with their values. */
  readonly quorumVariables: Variables;
  readonly delayVariables: Variables;
}

/** `environment` is that of the leader in the Compose file. */
export function fileSettingsOf({ quorum, delay }: ComposeSettings, environment: ReadonlyMap<string, string>): FileSettings {
  const given = (...names: readonly (string | undefined)[]): Variables =>
    Object.fromEntries(names.flatMap((name) => [...environment].filter(([each, value]) => each === name && value !== '')));
  const [quorumVariables, delayVariables] = [given(quorum?.name), given(delay?.min, delay?.max)];
  const [least, most] = delay === null ? [Number.NaN, Number.NaN] : boundsIn(new Map(Object.entries(delayVariables)), delay);
  const longest = Number.isNaN(most) ? (delay?.range?.[1] ?? 0) : most;
  return {
    quorum: quorum !== null && quorum.name in quorumVariables ? quorum.value : null,
    delay: delay === null ? null : rangeOf(delay, least, most),
    longestDelayMs: Number.isFinite(longest) && longest > 0 ? longest * MS_OF[delay?.unit ?? 's'] : 0,
    quorumVariables,
    delayVariables,
  };
}

function rangeOf({ unit }: DelaySettings, least: number, most: number): DelayRange | null {
  if (unit === null || !(least >= 0 && most >= least && Number.isFinite(most))) return null;
  const unitMs = MS_OF[unit];
  return least === most ? { kind: 'constant', value: least * unitMs } : { kind: 'uniform', min: least * unitMs, max: most * unitMs };
}
