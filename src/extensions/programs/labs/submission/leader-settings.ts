/**
 * Changes the write quorum and the delays of a submission as the lab's experiment does: by restarting its nodes with other environment
 * variables. Many submissions are handed in with a quorum of all followers, at which the worst mistakes cannot be seen.
 *
 * The values are kvctl's, and a leader may refuse them: then it gets others, and at
 * worst those of its own file. The report mentions this. It is not a mistake.
 */

import type { Distribution } from '../../../../lib/distribution.ts';
import { percentile } from '../../../../lib/quantile.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { Mapping } from '../../../../store/api/labs/dialect.ts';
import { Api } from '../api/client.ts';
import { type ComposeSettings, convert, type DelaySettings, type Variables, withBounds } from '../compose/settings.ts';
import type { Unit } from '../compose/variable-names.ts';
import { visibleDelay } from '../polling-intervals.ts';
import type { LabNode, LabServers, NodeControl } from '../servers.ts';
import { LeaderStarter, type Restartable, START_KEY, WRITE_MS } from './leader-starter.ts';

export interface SubmittedSettings
  extends Required<Pick<LabServers, 'delay' | 'ownDelay' | 'delayInOtherUnit' | 'variables' | 'refusals'>>,
    Pick<LabServers, 'delayValues' | 'raisedMinimum'> {
  /** The submission's own control, with a `setQuorum` that also sets the delays. There is no `setQuorum` if the quorum cannot be set. */
  readonly control: NodeControl;
  /** Sets longer delays, for servers at which these were not to be told apart; null if there are no longer ones to set. */
  readonly withLongerDelays: (() => Promise<SubmittedSettings>) | null;
}

/** The least and the most of the longest delay, in ms. A few hundred writes have to wait for it. */
const MIN_DELAY_MS = 150;
const MAX_DELAY_MS = 1_000;
/** By how much longer delays are longer. */
const LONGER = 2.5;
/** A raised minimum is this share of the maximum, so that a wrong formula puts most delays outside of the range. */
const RAISED_SHARE = 0.8;
const READS = 20;

/** Finds out how to set quorum and delays, and sets delays that are long enough to tell the followers apart. */
export async function leaderSettings(
  submission: Restartable,
  { followers, mapping }: Pick<LabServers, 'followers' | 'mapping'>,
  signal: AbortSignal,
  { quorum, delay }: ComposeSettings = submission.settings,
): Promise<SubmittedSettings> {
  const { control } = submission;
  const unchanged = { control, delay: null, ownDelay: null, delayInOtherUnit: null, variables: [], refusals: [], withLongerDelays: null };
  if (quorum === null) return unchanged;
  const leader = new LeaderStarter(submission, { followers, mapping }, quorum.name, signal);
  const unit = delay === null ? null : (delay.unit ?? (await leader.measureUnit(delay)));
  const [least, most] = delay?.range ?? [];
  const ownDelay =
    least === undefined || most === undefined || unit === null ? null : uniform(convert(least, unit, 'ms'), convert(most, unit, 'ms'));
  const settingsWith = async (longestMs: Ms): Promise<SubmittedSettings> => {
    const choices = delay === null || unit === null ? [] : delaysToTry(longestMs, unit).map((maxMs) => ({ maxMs, ...delay, unit }));
    const set = await leader.firstAccepted([...choices.map(variablesFor), {}]);
    const known = { ...unchanged, refusals: leader.refusals };
    if (set === null) {
      await leader.asHandedIn();
      return known;
    }
    const ownControl = { ...control, setQuorum: (wanted: number) => leader.setQuorum(wanted) };
    const settable = { ...known, control: ownControl, ownDelay, delay: ownDelay, variables: [quorum.name] };
    const choice = choices[set];
    if (choice === undefined) return settable;
    const { maxMs } = choice;
    const delayValues = variablesFor(choice);
    return {
      ...settable,
      delay: uniform(0, maxMs),
      delayInOtherUnit: delay?.unit === null ? uniform(0, choice.unit === 's' ? maxMs / 1000 : 1000 * maxMs) : null,
      variables: [quorum.name, ...Object.keys(delayValues)],
      delayValues,
      raisedMinimum: raiseMinimum(choice),
      control: { ...ownControl, setDelays: (values, wanted) => leader.setDelays(values, wanted) },
      withLongerDelays: maxMs < MAX_DELAY_MS ? () => settingsWith(Math.min(MAX_DELAY_MS, LONGER * maxMs)) : null,
    };
  };
  return settingsWith(await longestDelay([submission.leader, ...followers], mapping, signal));
}

function uniform(min: Ms, max: Ms): Distribution {
  return { kind: 'uniform', min, max };
}

/** Programs that take only whole seconds refuse everything between. */
function delaysToTry(maxMs: Ms, unit: Unit): Ms[] {
  return unit === 's' && maxMs % 1000 !== 0 ? [maxMs, 1000 * Math.ceil(maxMs / 1000)] : [maxMs];
}

type DelayChoice = DelaySettings & { readonly maxMs: Ms; readonly unit: Unit };

function variablesFor(choice: DelayChoice): Variables {
  return withBounds(choice, 0, convert(choice.maxMs, 'ms', choice.unit));
}

/** Keeps the maximum, for which the timeouts of the program are known to suffice, unless it may take only whole seconds. */
function raiseMinimum(choice: DelayChoice): NonNullable<LabServers['raisedMinimum']> {
  const isWholeSeconds = choice.unit === 's' && choice.maxMs % 1000 === 0;
  const minMs = isWholeSeconds ? choice.maxMs : Math.round(RAISED_SHARE * choice.maxMs);
  const maxMs = isWholeSeconds ? choice.maxMs + 1000 : choice.maxMs;
  return { minMs, maxMs, values: withBounds(choice, convert(minMs, 'ms', choice.unit), convert(maxMs, 'ms', choice.unit)) };
}

/** Returns a delay that is long enough to tell the followers apart, which takes longer ones if the servers or this machine are slow. */
async function longestDelay([leader, ...followers]: readonly LabNode[], mapping: Mapping, signal: AbortSignal): Promise<Ms> {
  const api = new Api({ mapping, timeoutMs: WRITE_MS }, signal);
  const readsMs: Ms[] = [];
  for (let index = 0; index < READS; index++) {
    const { sentMs, endMs } = await api.read(leader as LabNode, START_KEY);
    readsMs.push(endMs - sentMs);
  }
  const quickReadMs = percentile(Float64Array.from(readsMs).sort(), 25);
  return Math.min(MAX_DELAY_MS, Math.max(MIN_DELAY_MS, visibleDelay(followers.length, quickReadMs)));
}
