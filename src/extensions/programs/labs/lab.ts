/**
 * An implementation that is ready to be measured: its servers run, their API is known, and its write quorum and delays are set as its
 * author sets them. Closing it removes what was started for it.
 */

import { pollFor } from '../../../io/wait.ts';
import { quantileOf } from '../../../lib/distribution.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { fail, ok, type Result } from '../../../lib/result.ts';
import type { Ms } from '../../../lib/units.ts';
import { Api, NOT_READY, type Reply } from './api/client.ts';
import { FORWARDS_READS, verifyLocalReads, type WithoutLeader } from './api/local-reads.ts';
import { askFor } from './api/mapping-file.ts';
import { type CallOptions, describesFollowers, givenCalls, type KnownCalls, learnCalls, textsIn } from './api/resolve-mapping.ts';
import { describeSplit, findSplitNode, SPLIT_CAUSE } from './api/split-node.ts';
import { convert, type DelaySettings, withBounds } from './compose/settings.ts';
import { lastOutput, runCommand } from './control.ts';
import { rewordForAuthor } from './grading-error.ts';
import type { RunningServers, Servers } from './servers.ts';
import { type Choice, chooseDelays, chooseQuorum } from './submission/confirm-settings.ts';
import { discoverApi } from './submission/discover-api.ts';
import type { DelayRange } from './submission/file-settings.ts';
import { remarksOn } from './submission/findings.ts';
import { LeaderStarter, START_KEY } from './submission/leader-starter.ts';
import type { SubmissionOptions } from './submission/plan.ts';
import type { SourceFile } from './submission/source-settings.ts';
import { Submission } from './submission/submission.ts';

export interface Lab {
  readonly servers: Servers;
  /** The simulated delay of each follower; null if it is not known. */
  readonly delay: DelayRange | null;
  /** An upper bound of the delays; 0 if there is none. */
  readonly longestDelayMs: Ms;
  /** The environment variables, or the option, with which kvctl sets the quorum and the delays; null and none if it does not. */
  readonly setWith: { readonly quorum: string | null; readonly delays: readonly string[] };
  /** True if the quorum's variable is an assumption, which the measurement has to confirm. */
  readonly isQuorumAssumed: boolean;
  /** Why reads at the followers seem not to show their own data, as a clause; null if they do. */
  readonly whyUnreadable: string | null;
  /** True if a node gives different responses to the same read (api/split-node.ts), so that its differences have no other cause. */
  readonly hasSplitNode: boolean;
  /** What a reader has to know about the settings, in sentences. */
  readonly remarks: readonly string[];
  /** Sets the write quorum. Fails with the reason if the program does not take it. */
  setQuorum(quorum: number): Promise<Result<null>>;
  /** Returns how many connections the leader has opened to its followers and closed in the last minute; null if that is not visible. */
  closedConnections(): Promise<number | null>;
  /** Returns the last lines that the leader printed; an empty text if they cannot be read. */
  leaderLog(): Promise<string>;
  /** Removes what was started. */
  close(): Promise<void>;
}

export interface LabOptions extends CallOptions {
  /** The delays to set or, where that is not possible, those that the servers have; null for those of the assignment. */
  readonly delay: DelayRange | null;
  /** True if a submission runs with the delays of its Compose file, and with its quorum until another one is set. */
  readonly keepsSettings?: boolean;
  readonly signal: AbortSignal;
  readonly onStep: (text: string) => void;
}

/**
 * The delays that are set unless the user wants others: those of the assignment. They are long, so that they count more than the machine.
 */
export const ASSIGNED_DELAY: DelayRange = { kind: 'uniform', min: 0, max: 1_000 };

/** Reads a submission without starting anything of it. Throws `usage` if it cannot be measured. */
export function readLab(root: string, options: SubmissionOptions): Promise<Submission> {
  return Submission.open(root, options);
}

/** Starts a submission. Throws `node_failed` with the output of its build or its program, and `usage` if its API is not recognised. */
export async function startLab(root: string, submission: Submission, options: LabOptions): Promise<Lab> {
  const { onStep } = options;
  try {
    onStep('building and starting its containers');
    await submission.up(onStep);
    return await openStarted(root, submission, options);
  } catch (error) {
    await submission.down().catch(() => undefined);
    throw error instanceof KvctlError ? rewordForAuthor(error, submission.addresses) : error;
  }
}

async function openStarted(root: string, submission: Submission, options: LabOptions): Promise<Lab> {
  const { signal, onStep, timeout: timeoutMs } = options;
  const { leader, plan, settings } = submission;
  onStep('detecting its HTTP API');
  const texts = textsIn(root);
  const found = { ...(await discoverApi(submission, texts, timeoutMs, signal)), leader, timeoutMs };
  const trial = { submission, servers: found, signal };
  const file = submission.fileSettings;
  if (!options.keepsSettings) onStep('setting its delays');
  // The rows of a benchmark show whether its variable sets the quorum, so only a choice among several needs a trial.
  const quorums = settings.choices?.quorum ?? [];
  const quorum = await chooseQuorum(trial, !options.keepsSettings && quorums.length > 1);
  const quorumName = (quorum.setting ?? settings.quorum)?.name ?? null;
  const starter = new LeaderStarter(submission, found, quorumName, signal);
  const { delay, variables, remarks } = options.keepsSettings
    ? { delay: file.delay, variables: [], remarks: [] }
    : await setDelays(starter, await chooseDelays(trial, true), options.delay);
  onStep('comparing its followers with the leader');
  const withoutLeader: WithoutLeader = async (work) => {
    try {
      await submission.control.stop([leader]);
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      return fail(error.message);
    }
    return ok(await work().finally(() => starter.startAgain()));
  };
  const reads = await examineReads(found, { given: plan.findings.mapping?.parts ?? {}, withoutLeader, texts }, signal);
  return {
    ...reads,
    delay,
    longestDelayMs: delay === null ? file.longestDelayMs : quantileOf(delay, 1),
    setWith: { quorum: quorumName, delays: variables },
    isQuorumAssumed: quorums.length > 0,
    remarks: [...remarksOn(plan.findings), ...quorum.remarks, ...remarks, ...reads.remarks],
    leaderLog: () => lastOutput(submission.control, leader),
    // Without a variable, the user has said which quorum is fixed in the source.
    setQuorum: async (quorum) => (settings.quorum === null ? ok(null) : starter.startWith(quorum)),
    closedConnections: () => submission.closedConnections(),
    close: () => submission.down(),
  };
}

interface SetDelays {
  readonly delay: DelayRange | null;
  /** The variables that were set; none if the program has its own delays. */
  readonly variables: readonly string[];
  readonly remarks: readonly string[];
}

/** Sets the delays. If the program does not take them, it keeps those of its own file. */
async function setDelays(starter: LeaderStarter, choice: Choice<DelaySettings>, wanted: DelayRange | null): Promise<SetDelays> {
  const { setting: settings, remarks } = choice;
  if (choice.whyUnknown !== null) return { delay: null, variables: [], remarks };
  if (settings === null)
    return { delay: wanted, variables: [], remarks: [`kvctl found no environment variables for the delays. ${askFor('delay')}`] };
  const unit = settings.unit ?? (await starter.measureUnit(settings));
  if (unit === null) {
    // Measuring the unit has left other delays.
    await starter.firstAccepted([{}]);
    return { delay: null, variables: [], remarks: ['The unit of its delays is unknown, so they are those of its Compose file.'] };
  }
  const [min, max] = settings.range ?? [];
  const own = min === undefined || max === undefined ? null : uniform(convert(min, unit, 'ms'), convert(max, unit, 'ms'));
  const delay = wanted ?? ASSIGNED_DELAY;
  const [leastMs, mostMs] = delay.kind === 'uniform' ? [delay.min, delay.max] : [delay.value, delay.value];
  const variables = withBounds(settings, convert(leastMs, 'ms', unit), convert(mostMs, 'ms', unit));
  const accepted = await starter.firstAccepted([variables, {}]);
  if (accepted === 0) return { delay, variables: Object.keys(variables), remarks };
  return { delay: own, variables: [], remarks: [...remarks, ...starter.refusals] };
}

function uniform(min: Ms, max: Ms): DelayRange {
  return { kind: 'uniform', min, max };
}

interface ReadSearch {
  /** The calls of the mapping file. Its `followerRead` is trusted. */
  readonly given: Partial<Servers['mapping']>;
  /** As for `verifyLocalReads`, like `texts`. */
  readonly withoutLeader: WithoutLeader | null;
  readonly texts: readonly SourceFile[] | null;
}

/** Finds the reads that show what each node stores. */
async function examineReads(
  found: Lab['servers'],
  { given, withoutLeader, texts }: ReadSearch,
  signal: AbortSignal,
): Promise<Pick<Lab, 'servers' | 'whyUnreadable' | 'hasSplitNode' | 'remarks'>> {
  const { asksLeader, ...local } =
    given.followerRead === undefined
      ? await verifyLocalReads(found, withoutLeader, describesFollowers(given) ? null : texts, signal)
      : { asksLeader: false };
  const servers = { ...found, ...local };
  const split = await findSplitNode(servers, signal);
  return {
    servers,
    whyUnreadable: asksLeader ? FORWARDS_READS : null,
    hasSplitNode: split !== null,
    remarks: split === null ? [] : [describeSplit(split), SPLIT_CAUSE],
  };
}

/** How the quorum of servers that already run is known or set. */
export interface QuorumOfRunning {
  /** The write quorum that they were started with; null if it is not known. */
  readonly quorum: number | null;
  /** A shell command that sets it, in which `{quorum}` stands for the number; null if there is none. */
  readonly command: string | null;
  /** Gets the output of a command that failed. It may repeat a token of the command, as `curl -v` does, so no result contains it. */
  readonly onFailedOutput: (output: string) => void;
}

/** How long servers may take to answer after a command has set their quorum, in ms. */
const READY_MS = 60_000;
const PAUSE_MS = 200;

/** Opens servers that already run. They go on running. */
export async function openLab(running: RunningServers, known: QuorumOfRunning, options: LabOptions): Promise<Lab> {
  const { quorum, command } = known;
  const { leader, followers } = running;
  options.onStep('detecting their HTTP API');
  const given = await givenCalls(options, options.signal);
  const calls: KnownCalls = await learnCalls({ leader, followers }, given, [], options.signal);
  const search = { given: given.calls ?? {}, withoutLeader: null, texts: null };
  const reads = await examineReads({ ...calls, leader, timeoutMs: options.timeout }, search, options.signal);
  const { servers } = reads;
  return {
    ...reads,
    delay: options.delay,
    longestDelayMs: options.delay === null ? 0 : quantileOf(options.delay, 1),
    setWith: { quorum: command === null ? null : '--quorum-cmd', delays: [] },
    isQuorumAssumed: false,
    remarks: [...given.remarks, ...reads.remarks],
    leaderLog: async () => '',
    setQuorum: async (wanted) => {
      if (command === null)
        return wanted === quorum ? ok(null) : fail(`the servers were started with quorum ${quorum}; --quorum-cmd sets others`);
      const failure = await runCommand(command.replaceAll('{quorum}', `${wanted}`));
      if (failure === null) return waitForWrites(servers, options.signal);
      if (failure.output !== '') known.onFailedOutput(failure.output);
      return fail(`--quorum-cmd failed (${failure.reason})`);
    },
    closedConnections: async () => null,
    close: async () => undefined,
  };
}

/** Waits until the leader answers writes. */
async function waitForWrites(servers: Lab['servers'], signal: AbortSignal): Promise<Result<null>> {
  const api = new Api(servers, signal);
  const write = () => api.write(servers.leader, START_KEY, START_KEY);
  const isReady = ({ status }: Reply) => status !== null && status !== NOT_READY;
  const reply = await pollFor(write, isReady, { withinMs: READY_MS, everyMs: PAUSE_MS, signal });
  return isReady(reply) ? ok(null) : fail(`the leader did not answer for ${READY_MS / 1_000} s after --quorum-cmd`);
}
