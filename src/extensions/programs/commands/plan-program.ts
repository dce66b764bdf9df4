/** Plans the measurement of the user's own program, for `bench`, `parity` and `compare`. */

import { basename, resolve } from 'node:path';
import { checkLoad, type LoadOptions } from '../../../bench/plan/load.ts';
import type { Experiment } from '../../../bench/run-experiment.ts';
import type { Context } from '../../../cli/context.ts';
import { orUsage, usage } from '../../../cli/options/parsers.ts';
import { parseDistribution } from '../../../lib/distribution.ts';
import { count } from '../../../lib/text.ts';
import { readMapping } from '../labs/api/mapping-file.ts';
import { ASSIGNED_DELAY, type Lab, type LabOptions, openLab, readLab, startLab } from '../labs/lab.ts';
import type { DelayRange, FileSettings } from '../labs/submission/file-settings.ts';
import { missingParts } from '../labs/submission/findings.ts';
import { runningServers } from '../options/external-servers.ts';
import type { Program, ProgramOptions } from '../options/program.ts';
import { type LabPlan, type LabPlanOptions, planLab } from '../testbed/plan.ts';
import { LabTestbed } from '../testbed/testbed.ts';

export interface ProgramLoad extends ProgramOptions {
  readonly load: LoadOptions;
  readonly seed: number;
}

/** After this time a request counts as unanswered, in ms. */
const TIMEOUT_MS = 30_000;

type StartOptions = Pick<LabOptions, 'signal' | 'onStep' | 'keepsSettings'>;

export interface PlannedProgram {
  readonly about: LabPlanOptions;
  readonly plan: LabPlan;
  /** Null for servers that already run, like `checkArgs`. */
  readonly file: FileSettings | null;
  /** The arguments of `kvctl check` for this program. */
  readonly checkArgs: readonly string[] | null;
  /** Starts the program, or looks at the servers that run. */
  readonly start: (other: StartOptions) => Promise<Lab>;
}

/** Returns how a run opens the program. */
export function opening({ about, checkArgs, start }: PlannedProgram): NonNullable<Experiment['openTestbed']> {
  return async ({ seed }, { signal = new AbortController().signal, onStep = () => undefined }) =>
    new LabTestbed({ ...about, checkArgs, seed }, await start({ signal, onStep }));
}

/** Reads what the program is like without starting anything of it, and plans its rows. */
export async function planProgram({ out, signal }: Context, program: Program, options: ProgramLoad): Promise<PlannedProgram> {
  const { load, seed, mapping, trust: isTrusted = false } = options;
  orUsage(checkLoad(load, (field) => `--${field.replace('_', '-')}`));
  const delay = delayRange(options.delay);
  const labOptions = (other: StartOptions): LabOptions => ({
    ...(mapping === undefined ? {} : { mapping }),
    timeout: TIMEOUT_MS,
    delay,
    ...other,
  });
  const planned = (about: LabPlanOptions, open: (lab: LabOptions) => Promise<Lab>): PlannedProgram => ({
    about,
    plan: planLab(about),
    file: null,
    checkArgs: null,
    start: (other) => open(labOptions(other)),
  });
  if ('remote' in program) {
    const servers = runningServers(options.follower === undefined ? {} : { follower: options.follower }, program.remote);
    const followers = servers.followers.map(({ name }) => name);
    const quorums = quorumsOfRunning(options, followers.length);
    const about = { name: program.remote.url, isSubmission: false, leader: servers.leader.name, followers, quorums, load, seed, delay };
    const known = { quorum: options.quorumCmd === undefined ? (quorums[0] ?? null) : null, command: options.quorumCmd ?? null };
    const onFailedOutput = (output: string): void => out.warn(`--quorum-cmd printed: ${output}`);
    return planned(about, (lab) => openLab(servers, { ...known, onFailedOutput }, lab));
  }
  const given = mapping === undefined ? null : await readMapping(mapping, signal);
  const read = (ending: AbortSignal) => readLab(program.root, { isTrusted, mapping: given, signal: ending });
  const { plan: found, fileSettings: file } = await read(signal);
  const { leader, followers, unlisted } = found.nodes;
  const names = (followers.length > 0 ? followers : unlisted).map(({ name }) => name);
  if (found.settings.quorum === null && options.quorums?.length !== 1) {
    const isFixed = found.findings.mapping?.parts.quorum === null;
    throw isFixed
      ? usage('the mapping says that the quorum is fixed: give its value, for example --quorums 3')
      : missingParts(found.findings);
  }
  const quorums = chosenQuorums(options.quorums, names.length);
  const name = basename(resolve(program.root));
  const expected = delay ?? (found.settings.delay === null ? null : ASSIGNED_DELAY);
  const about = { name, isSubmission: true, leader: leader.name, followers: names, quorums, load, seed, delay: expected };
  const path = program.root.startsWith('-') ? `./${program.root}` : program.root;
  const checkArgs = [path, ...(mapping === undefined ? [] : ['--mapping', mapping]), ...(isTrusted ? ['--trust'] : [])];
  return { ...planned(about, async (lab) => startLab(program.root, await read(lab.signal), lab)), file, checkArgs };
}

function chosenQuorums(wanted: readonly number[] | null, followers: number): readonly number[] {
  const quorums = wanted ?? Array.from({ length: followers }, (_, index) => index + 1);
  const most = Math.max(...quorums);
  if (most > followers) throw usage(`--quorums: expected at most ${followers}, the number of followers, got ${most}`);
  return quorums;
}

/** Returns the rows for servers that already run. Without a command that sets the quorum, there is only the one that they have. */
function quorumsOfRunning({ quorums, quorumCmd }: ProgramOptions, followers: number): readonly number[] {
  if (quorumCmd !== undefined && !quorumCmd.includes('{quorum}'))
    throw usage(`--quorum-cmd: expected {quorum} in it, like 'WRITE_QUORUM={quorum} ./restart-servers.sh', got ${quorumCmd}`);
  if (quorumCmd === undefined && quorums?.length !== 1) {
    const got = quorums === null ? 'none' : count(quorums.length, 'quorum');
    throw usage(
      `--quorums: expected the one write quorum that the servers were started with, got ${got}; for several, add a command that sets it: ` +
        "--quorum-cmd 'WRITE_QUORUM={quorum} ./restart-servers.sh'",
    );
  }
  return chosenQuorums(quorums, followers);
}

/** The programs of the lab take the least and the greatest delay. */
function delayRange(text: string | null): DelayRange | null {
  if (text === null) return null;
  const delay = orUsage(parseDistribution(text), '--delay: ');
  if (delay.kind === 'uniform' || delay.kind === 'constant') return delay;
  throw usage(`--delay: expected a range like 0-200, because these programs take the least and the greatest delay, got ${text}`);
}
