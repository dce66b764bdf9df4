/**
 * The checks of `kvctl doctor`: whether this machine can run a cluster and measure it. Each check returns what it found, and a next step.
 * Nothing is changed; the file written to test the disk is removed.
 */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import { join } from 'node:path';
import { whenReleased } from '../io/busy-files.ts';
import { adviceOn } from '../io/file-error.ts';
import { FSYNC_BYTES, measureFsyncMs, SLOW_FSYNC_MS } from '../io/fsync-time.ts';
import { FEATURE_USES } from '../io/host/features.ts';
import { host } from '../io/host/host.ts';
import { oldestNode } from '../io/installation.ts';
import { ANOTHER_HOME } from '../io/private-files.ts';
import { sleep } from '../io/wait.ts';
import { KvctlError } from '../lib/errors.ts';
import { isAtLeast } from '../lib/program-version.ts';
import { percentile } from '../lib/quantile.ts';
import { suggest } from '../lib/suggested-command.ts';
import { count } from '../lib/text.ts';
import { formatMs } from '../lib/units.ts';
import { killedRunLeftovers } from './admin/settings-backup.ts';
import { dockerVersion, findCompose, requireCompatibleCompose } from './drivers/compose/docker.ts';
import { busyPorts } from './drivers/ports.ts';
import { observeNodes } from './drivers/select-driver.ts';
import { diagnoseStatus, isStopped } from './inspect/advice.ts';
import { findLeader } from './inspect/leader.ts';
import { clusterStatus } from './inspect/status.ts';
import { findOrphans } from './lifecycle/orphans.ts';
import { nameOption } from './spec/names.ts';
import { DEFAULT_BASE_PORT, DEFAULT_FOLLOWERS } from './spec/spec.ts';
import type { ClusterState } from './state/cluster-state.ts';
import { clusterPaths, requirePrivateHome, stateHome } from './state/paths.ts';
import { leftOverNames, listNames, readableStates, readState } from './state/state-file.ts';

export interface DoctorCheck {
  readonly id: string;
  /** fail: `up` will not work. warn: `up` works, but measurements suffer or something needs attention. */
  readonly verdict: 'ok' | 'warn' | 'fail';
  readonly found: string;
  /** What the user should do; null if nothing. */
  readonly advice: string | null;
  /** The measured number behind the verdict, times in ms; null if there is none. */
  readonly value: number | null;
}

const NODES = DEFAULT_FOLLOWERS + 1;
/** Each request of a benchmark that waits for its response needs a socket. This limit is enough for them, and for the other files. */
const MIN_OPEN_FILES = 4_096;
/** Roughly how many files a benchmark has open besides its connections. */
const OTHER_OPEN_FILES = 50;
const TIMER_MS = 5;
const TIMER_ROUNDS = 40;
/** A timer may always be up to 1 ms late. If it is later than this, in ms, the processor is busy with something else. */
const LATE_TIMER_MS = 2;

/** Further checks, which get the state directory. */
export type AddedChecks = (home: string) => Promise<readonly DoctorCheck[]>;

export async function runDoctorChecks(added: readonly AddedChecks[], home = stateHome()): Promise<DoctorCheck[]> {
  // The checks run one after the other, because each would disturb the times that the next one measures.
  const timers = await checkTimers();
  const directory = checkDirectory(home);
  const isUsable = directory.verdict === 'ok';
  const disk = isUsable ? [checkDisk(home)] : [];
  const clusterChecks = isUsable ? [...(await checkClusters(home)), ...(await checkLeftovers(home))] : [];
  return [
    checkNode(),
    checkCores(),
    checkOpenFiles(),
    directory,
    ...disk,
    timers,
    judgePorts(DEFAULT_BASE_PORT, await busyPorts(DEFAULT_BASE_PORT, NODES)),
    await checkDocker(),
    ...(await Promise.all(added.map((checksOf) => checksOf(home)))).flat(),
    ...checkFeatures(),
    ...clusterChecks,
  ];
}

export function checkNode(version = process.versions.node, oldest = oldestNode()): DoctorCheck {
  const isSupported = isAtLeast(version, oldest);
  return check(
    'node',
    isSupported ? 'ok' : 'fail',
    `Node.js v${version}`,
    isSupported ? null : `install Node.js ${oldest} or newer`,
    Number.parseInt(version, 10),
  );
}

/** `quota` is the CPU limit of a container around this process, and may be a fraction such as 1.5 processors; null without a limit. */
export function checkCores(machineCores = cpus().length, quota = host.cpuQuota(), usable = availableParallelism()): DoctorCheck {
  const available = Math.min(machineCores, usable);
  const isLimited = quota !== null && quota.processors < machineCores;
  const cores = isLimited ? Number(quota.processors.toPrecision(2)) : available;
  const limit = `the CPU limit of this container is ${cores} of ${count(machineCores, 'core')},`;
  const found = `${isLimited ? limit : count(cores, 'core')} for ${NODES} nodes and a load generator`;
  if (cores > NODES) return check('cores', 'ok', found, null, cores);
  const advice =
    'enough for simulated delays of a few ms or more. ' +
    'For shorter delays, or to measure throughput, the nodes compete for the CPU: use --followers';
  // The leader and the load generator each need a core, too.
  const followers = Math.max(1, Math.floor(cores) - 2);
  return check('cores', 'warn', found, `${advice} ${followers} or trust ratios, not absolute values`, cores);
}

/** Returns the hard limit, or NaN. The soft limit does not matter, because Node raises it to the hard one. */
function openFilesLimit(): number {
  const report = process.report.getReport() as { readonly userLimits?: { readonly open_files?: { readonly hard: number | string } } };
  return Number(report.userLimits?.open_files?.hard ?? Number.NaN);
}

export function checkOpenFiles(hard = openFilesLimit()): DoctorCheck {
  // Without a number there is no limit, or none that is known.
  if (Number.isNaN(hard) || hard >= MIN_OPEN_FILES)
    return check('open files', 'ok', `a process may open ${Number.isNaN(hard) ? 'any number of' : hard} files`, null);
  const advice =
    `a load of more than about ${Math.max(1, hard - OTHER_OPEN_FILES)} requests in flight fails: ` +
    `\`ulimit -n ${MIN_OPEN_FILES}\`, or ask who administers this machine`;
  return check('open files', 'warn', `a process may open ${hard} files`, advice, hard);
}

function checkDirectory(home: string): DoctorCheck {
  try {
    requirePrivateHome(home);
    mkdirSync(home, { recursive: true, mode: 0o700 });
    const probe = mkdtempSync(join(home, '.doctor-'));
    whenReleased(() => rmSync(probe, { recursive: true }));
    return check('state directory', 'ok', `${home} is writable`, null);
  } catch (error) {
    if (error instanceof KvctlError) return check('state directory', 'fail', error.message, 'set KVCTL_HOME to a directory of your own');
    return unwritable('state directory', home, error);
  }
}

function checkDisk(home: string): DoctorCheck {
  try {
    return judgeDisk(home, measureFsyncMs(home));
  } catch (error) {
    return unwritable('disk', home, error);
  }
}

export function judgeDisk(home: string, medianMs: number): DoctorCheck {
  const isSlow = medianMs > SLOW_FSYNC_MS;
  const advice = isSlow
    ? `the disk slows the writes of a cluster that keeps data: ${suggest('bench', ' -n temporary')} measures without fsync, or set KVCTL_HOME to a faster disk than that of ${home}`
    : null;
  return check(
    'disk',
    isSlow ? 'warn' : 'ok',
    `write and fsync of ${FSYNC_BYTES} bytes take ${formatMs(medianMs)} (median)`,
    advice,
    medianMs,
  );
}

async function checkTimers(): Promise<DoctorCheck> {
  const latenessMs: number[] = [];
  for (let round = 0; round < TIMER_ROUNDS; round += 1) {
    const start = performance.now();
    await sleep(TIMER_MS);
    // The timers of some systems fire only at fixed ticks. That lateness is subtracted, because simulated delays correct it (io/clock.ts).
    latenessMs.push(performance.now() - start - TIMER_MS - host.timerTickMs);
  }
  return judgeTimers(percentile(Float64Array.from(latenessMs).sort(), 90));
}

export function judgeTimers(p90Ms: number): DoctorCheck {
  const isLate = p90Ms > LATE_TIMER_MS;
  const advice = isLate ? 'the machine is busy: close other programs, or measure with longer delays' : null;
  return check('timers', isLate ? 'warn' : 'ok', `a timer is ${formatMs(Math.max(0, p90Ms))} late (9 of 10)`, advice, p90Ms);
}

export function judgePorts(first: number, busy: readonly number[]): DoctorCheck {
  const range = `${first} to ${first + NODES - 1}`;
  if (busy.length === 0) return check('ports', 'ok', `ports ${range} are free`, null, 0);
  const owners = busy.map((port) => {
    const owner = host.portOwner(port);
    return owner === null ? `${port}` : `${port} (pid ${owner.pid})`;
  });
  return check(
    'ports',
    'ok',
    `of ports ${range} in use: ${owners.join(', ')}`,
    `${suggest('up')} picks the next free ports. Use --port to choose them yourself`,
    busy.length,
  );
}

async function checkDocker(): Promise<DoctorCheck> {
  try {
    const engine = await dockerVersion();
    const { command, version } = await findCompose();
    await requireCompatibleCompose();
    const name = command[0]?.startsWith('podman') ? 'Podman' : 'Docker';
    return check('docker', 'ok', `${name} ${engine} answers, with Compose ${version} (\`${command.join(' ')}\`)`, null);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    return check('docker', 'ok', 'not usable; local clusters do not need it', `for containers: ${reason}`);
  }
}

function checkFeatures(): DoctorCheck[] {
  const missing = host.missingFeatures.flatMap((feature) => FEATURE_USES[feature]);
  return missing.length === 0 ? [] : [check('system', 'ok', `these need WSL 2: ${missing.join(', ')}`, null)];
}

/** Finds clusters whose processes ended without `down`, and the temporary clusters and changed settings of runs that were killed. */
async function checkLeftovers(home: string): Promise<DoctorCheck[]> {
  const leftOver = leftOverNames(home);
  const clusterChecks = listNames(home).map(async (name) => {
    if (!leftOver.includes(name)) return checkLeftoversOfCluster(name, home).catch(reportUninspectable);
    const advice = `${suggest('down --purge', ` -n ${name}`)} removes it`;
    return check('leftovers', 'warn', `cluster "${name}" was made for a run that was killed`, advice);
  });
  const found = (await Promise.all(clusterChecks)).filter((result) => result !== null);
  const orphans = await findOrphans(home);
  for (const { finding, advice } of orphans.found) found.push(check('leftovers', 'warn', finding, advice));
  if (found.length > 0) return found;
  // `doubts` are the reasons why the search may have missed nodes.
  const doubts = orphans.doubts.join(', and ');
  const summary = doubts === '' ? 'no nodes left over from interrupted runs' : `none in the known clusters, but ${doubts}`;
  return [check('leftovers', 'ok', summary, null, 0)];
}

/** Returns a warning if nodes of the cluster have ended by themselves, or a killed benchmark has left its settings; otherwise null. */
async function checkLeftoversOfCluster(name: string, home: string): Promise<DoctorCheck | null> {
  const state = readState(clusterPaths(name, home));
  if (state === null) return null;
  const stopped = (await observeNodes(state)).filter((item) => item.state === 'stopped');
  // `kvctl down` clears the pid and removes the container, so a stopped node that still has either has ended in another way.
  const dead = stopped.filter(({ node, container }) => node.pid !== null || container !== null).map(({ node }) => node.id);
  if (dead.length === 0) {
    const quorum = state.run === undefined ? null : ((await findLeader(state)).leader?.write_quorum ?? null);
    const left = killedRunLeftovers(state, quorum);
    return left === null ? null : check('leftovers', 'warn', `cluster "${name}": ${left.finding}`, left.advice);
  }
  const advice =
    `${suggest(`restart ${dead.join(',')}`, nameOption(name))} starts them again, ` +
    `${suggest('down', nameOption(name))} ends the cluster (--purge removes its data)`;
  return check('leftovers', 'warn', `cluster "${name}": ${dead.join(', ')} ended without \`kvctl down\``, advice, dead.length);
}

function reportUninspectable(error: unknown): DoctorCheck {
  const message = error instanceof Error ? error.message : String(error);
  // The other errors have their next step in the message.
  const lacksDocker = error instanceof KvctlError && error.code === 'no_engine';
  return check('leftovers', 'warn', message, lacksDocker ? 'start Docker to inspect its containers' : null);
}

/** Finds clusters that run and can take no write. */
async function checkClusters(home: string): Promise<DoctorCheck[]> {
  const checkCluster = async (state: ClusterState): Promise<DoctorCheck[]> => {
    const diagnosis = await clusterStatus(state)
      .then((status) => (isStopped(status) ? null : diagnoseStatus(state, status)))
      .catch(() => null);
    return diagnosis === null ? [] : [check('clusters', 'warn', `cluster "${state.name}": ${diagnosis.finding}`, diagnosis.advice)];
  };
  return (await Promise.all(readableStates(home).map(checkCluster))).flat();
}

function unwritable(id: string, home: string, error: unknown): DoctorCheck {
  const { code } = error as NodeJS.ErrnoException;
  return check(id, 'fail', `${home} is not writable (${code})`, adviceOn(code, ANOTHER_HOME));
}

function check(
  id: string,
  verdict: DoctorCheck['verdict'],
  found: string,
  advice: string | null,
  value: number | null = null,
): DoctorCheck {
  return { id, verdict, found, advice, value };
}
