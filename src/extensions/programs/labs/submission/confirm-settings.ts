/**
 * Finds out by their effect which of the variables that kvctl has only guessed set the write quorum and the delays.
 *
 * Invariant: after a trial, the nodes run with the values of their own file again.
 */
import { KvctlError } from '../../../../lib/errors.ts';
import { list, visible } from '../../../../lib/text.ts';
import { Api, freshText, shows } from '../api/client.ts';
import { MAPPING_FILE } from '../api/mapping-file.ts';
import type { ComposeSettings, DelaySettings, QuorumSetting } from '../compose/settings.ts';
import type { LabServers, Servers } from '../servers.ts';
import { LeaderStarter, type Restartable, WRITE_MS } from './leader-starter.ts';

export interface Trial {
  readonly submission: Restartable;
  readonly servers: Servers;
  readonly signal: AbortSignal;
}

export interface Choice<Setting> {
  /** null if there is no candidate, or none was confirmed. */
  readonly setting: Setting | null;
  /** Names the candidates and the line of the mapping file that settles it; null unless candidates were tried in vain. */
  readonly whyUnknown: string | null;
  /** Sentences for a report. */
  readonly remarks: readonly string[];
}

export interface ConfirmedSettings extends Required<Pick<LabServers, 'unconfirmed'>> {
  /** Has no variable that may set something else. */
  readonly settings: ComposeSettings;
  readonly remarks: readonly string[];
}

/** The writes at each quorum, and how many of those at the low one must be on fewer followers than any at the high one. */
const WRITES = 12;
const MIN_FEWER = 9;

/** Returns the settings that a grading may change. */
export async function confirmSettings(trial: Trial): Promise<ConfirmedSettings> {
  const { guessed, choices = {} } = trial.submission.settings;
  const quorum = await chooseQuorum(trial, true);
  // Delays that the sources only seem to read do no harm if they are set, and the checks know that they are guessed.
  const delay = await chooseDelays(trial, choices.delay !== undefined);
  const tried = [...(choices.quorum ?? []).map(({ name }) => name), ...(choices.delay ?? []).flatMap(({ min, max }) => [min, max])];
  return {
    settings: { quorum: quorum.setting, delay: delay.setting, guessed: guessed.filter((name) => !tried.includes(name)) },
    unconfirmed: { quorum: quorum.whyUnknown, delay: delay.whyUnknown },
    remarks: [...quorum.remarks, ...delay.remarks],
  };
}

/** Without `isTried`, nothing is started, and the likeliest candidate is taken. */
export async function chooseQuorum(trial: Trial, isTried: boolean): Promise<Choice<QuorumSetting>> {
  const { quorum, choices } = trial.submission.settings;
  if (quorum === null || choices?.quorum === undefined) return { setting: quorum, whyUnknown: null, remarks: [] };
  const names = choices.quorum.map(({ name }) => name);
  if (!isTried) {
    const assumed = `kvctl assumed that ${visible(quorum.name)} sets the write quorum, because no other variable fits.`;
    return { setting: quorum, whyUnknown: null, remarks: [names.length === 1 ? assumed : askWhich('quorum', names, quorum.name)] };
  }
  const setting = await firstWithEffect(trial, choices.quorum, async (each) => ((await setsQuorum(trial, each.name)) ? each : null));
  if (setting === null) return unconfirmed(askWhich('quorum', names, quorum.name));
  return {
    setting,
    whyUnknown: null,
    remarks: [`kvctl guessed that ${visible(setting.name)} sets the write quorum, and writes confirmed it.`],
  };
}

/** With `isTried`, guessed variables must show their effect, which also gives their unit. */
export async function chooseDelays(trial: Trial, isTried: boolean): Promise<Choice<DelaySettings>> {
  const { delay, guessed, choices } = trial.submission.settings;
  if (delay === null || !isTried || !guessed.includes(delay.max)) return { setting: delay, whyUnknown: null, remarks: [] };
  const candidates = choices?.delay ?? [delay];
  const setting = await firstWithEffect(trial, candidates, async (each) => {
    const starter = starterOf(trial, null);
    const unit = each.unit ?? (await starter.measureUnit(each));
    return unit !== null && (await starter.takesDelays(each, unit)) ? { ...each, unit } : null;
  });
  const namesOf = ({ min, max }: DelaySettings): string => `${min} and ${max}`;
  if (setting === null) return unconfirmed(askWhich('delay', candidates.map(namesOf), `{ min: ${delay.min}, max: ${delay.max} }`));
  return {
    setting,
    whyUnknown: null,
    remarks: [`kvctl guessed that ${visible(namesOf(setting))} set the delays, and writes confirmed it.`],
  };
}

function unconfirmed(why: string): Choice<never> {
  return { setting: null, whyUnknown: why, remarks: [why] };
}

function askWhich(part: 'quorum' | 'delay', candidates: readonly string[], example: string): string {
  const what = part === 'quorum' ? 'which variable sets the write quorum' : 'which variables set the delays';
  const named = part === 'quorum' ? list(candidates) : candidates.join(', or ');
  return visible(`kvctl could not confirm ${what} (candidates: ${named}). Add a line such as \`${part}: ${example}\` to ${MAPPING_FILE}.`);
}

function starterOf({ submission, servers, signal }: Trial, quorumName: string | null): LeaderStarter {
  return new LeaderStarter(submission, servers, quorumName, signal);
}

async function firstWithEffect<Setting>(
  trial: Trial,
  candidates: readonly Setting[],
  confirm: (candidate: Setting) => Promise<Setting | null>,
): Promise<Setting | null> {
  let found: Setting | null = null;
  for (const candidate of candidates) found ??= await confirm(candidate);
  await starterOf(trial, null).asHandedIn();
  return found;
}

/**
 * Returns true if plain writes succeed at the lowest and the highest value that the leader takes, and the highest needs more followers:
 * either more of them have a write when it is acknowledged, or it fails without them. The first needs delays, and the second a leader
 * that reports failures.
 */
async function setsQuorum(trial: Trial, name: string): Promise<boolean> {
  const starter = starterOf(trial, name);
  const { length: followers } = trial.servers.followers;
  if ((await starter.firstAccepted([{}])) === null) return false;
  const lowest = await starter.setQuorum(1);
  const low = lowest < followers ? await effectAt(trial, lowest) : null;
  if (low === null || (await starter.setQuorum(followers)) === lowest) return false;
  const high = await effectAt(trial, lowest);
  if (high === null) return false;
  const fewer = low.holders.filter((holders) => holders < Math.min(...high.holders));
  return fewer.length >= MIN_FEWER || (low.succeedsWithFew === true && high.succeedsWithFew === false);
}

interface Effect {
  /** For each write, how many followers returned it right after its acknowledgement. */
  readonly holders: readonly number[];
  /** True if a write succeeded while only some followers ran; null if the others could not be stopped. */
  readonly succeedsWithFew: boolean | null;
}

/** Returns null if a plain write fails. Afterwards only the first `running` followers may run. */
async function effectAt({ submission, servers, signal }: Trial, running: number): Promise<Effect | null> {
  const { leader, followers } = servers;
  const api = new Api({ ...servers, timeoutMs: WRITE_MS }, signal);
  const succeeds = async (key: string): Promise<boolean> => (await api.write(leader, key, key)).outcome === 'success';
  const holders: number[] = [];
  while (holders.length < WRITES) {
    const key = freshText('trial');
    if (!(await succeeds(key))) return null;
    const reads = await Promise.all(followers.map((peer) => api.read(peer, key)));
    holders.push(reads.filter((read) => shows(read, key)).length);
  }
  try {
    await submission.control.stop(followers.slice(running));
  } catch (error) {
    // Followers may share a container.
    if (!(error instanceof KvctlError)) throw error;
    return { holders, succeedsWithFew: null };
  }
  return { holders, succeedsWithFew: await succeeds(freshText('trial')) };
}
