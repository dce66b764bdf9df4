/**
 * `kvctl dashboard`: a page that shows writes on their way to the followers, changes the quorum, the delays and the load, and
 * kills nodes.
 *
 * It runs until Ctrl-C. Without a running cluster, it starts one, writes to it, and removes it at the end. To a running one it
 * sends nothing unless asked.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { composeClusterOf, noteUnusedContainers } from '../../cli/compose-target.ts';
import type { Context } from '../../cli/context.ts';
import { openPage } from '../../cli/open-page.ts';
import { failoverOption, failoverSetting } from '../../cli/options/failover.ts';
import { examples, integer, pagePort, path, usage } from '../../cli/options/parsers.ts';
import { portTaken } from '../../cluster/drivers/ports.ts';
import { type Cluster, discover, failoverMsOf } from '../../cluster/inspect/cluster-ref.ts';
import { type ComposeShape, findComposeCluster } from '../../cluster/inspect/compose-cluster.ts';
import { isRunning } from '../../cluster/inspect/liveness.ts';
import { startTemporary, type TemporaryCluster, temporaryName } from '../../cluster/lifecycle/temporary.ts';
import { DashboardFeed } from '../../cluster/model/dashboard-feed.ts';
import type { DashboardLine } from '../../cluster/model/dashboard-protocol.ts';
import { nameOption } from '../../cluster/spec/names.ts';
import { type ClusterSpecInput, parseTemporarySpec } from '../../cluster/spec/spec.ts';
import { clusterPaths, requirePrivateHome, stateHome } from '../../cluster/state/paths.ts';
import { hasState, readState } from '../../cluster/state/state-file.ts';
import { traitsOf } from '../../databases/traits.ts';
import { nodeEntry } from '../../io/installation.ts';
import { replaceFile } from '../../io/private-files.ts';
import { formatDelays } from '../../lib/delay-plan.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { shellWord } from '../../lib/text.ts';
import type { Lesson } from '../../store/api/lesson.ts';
import { PLAYGROUND_FILE } from '../playground-file.ts';
import { perform, WHY_NO_READS } from './actions.ts';
import { KEY_RANGE, Load, MAX_RATE } from './load.ts';
import { nowMs, Observer } from './observer.ts';
import { DashboardServer } from './server.ts';

interface DashboardOptions {
  readonly port?: number;
  readonly nodePort?: number;
  readonly open?: boolean;
  readonly rate?: number;
  readonly failover?: number;
  readonly save?: string;
  readonly lesson?: string;
}

/** The default port of the page, which is below those of the nodes. If it is taken, the next free one is used. */
const FIRST_PORT = 7_700;
const CONTAINER_POLL_MS = 1_000;
const PORTS_TO_TRY = 100;
/** Writes per second to a temporary cluster. The rate is low enough to follow each write on the page. */
const TEMPORARY_CLUSTER_RATE = 5;

export function describe(command: Command): void {
  command
    .option('--port <port>', `port of the page (default: ${FIRST_PORT}, or the next free one)`, pagePort)
    .option('--node-port <port>', 'port of n1 of the temporary cluster (default: 8000, or the next free ones)', integer(0))
    .option('--open', 'open the page in the browser')
    .option(
      '--rate <n>',
      `initial writes per second (default: ${TEMPORARY_CLUSTER_RATE}, and none to a running cluster)`,
      integer(0, MAX_RATE),
    )
    .addOption(failoverOption())
    .option('--save <file>', 'save the last five minutes as a page that replays them, offline', path)
    .option('--lesson <name>', 'run a lesson on a temporary cluster: waiting, holes, quorum-1, cut-off, takeover, or a file of your own')
    .addHelpText(
      'after',
      examples('kvctl dashboard --open', 'kvctl dashboard --open --lesson quorum-1', 'kvctl dashboard -n lab --rate 50') +
        '\n\nWithout a running cluster, it starts a temporary one, which Ctrl-C removes. A cluster that was running stays as you left it. ' +
        `Writes go to the keys ${KEY_RANGE}.`,
    );
}

export async function run(context: Context, options: DashboardOptions): Promise<void> {
  const recording = options.save === undefined ? null : await startRecording(options.save);
  const { out, signal } = context;
  const lesson = options.lesson === undefined ? null : await prepareLesson(options.lesson, context);
  const token = loadOrCreateToken();
  const { name, remove, find } = await chooseCluster(context, options, lesson);
  const isOwn = remove !== undefined;
  context.setCleanUpMessage(
    isOwn
      ? `removing the temporary cluster "${name}" (press Ctrl-C again to skip this)`
      : 'ending the dashboard; the cluster stays as it is now',
  );
  // This line is sent even without a lesson, so that a tab that reconnects ends the lesson of an earlier dashboard.
  const lessonLine: DashboardLine = { kind: 'lesson', atMs: nowMs(), lesson: lesson?.lesson ?? null };
  // Aborts at Ctrl-C, and also if the observer or the load fails, so that the other one stops too.
  const ending = new AbortController();
  signal.addEventListener('abort', () => ending.abort());
  if (signal.aborted) ending.abort();
  const feed = new DashboardFeed();
  const send = (lines: readonly DashboardLine[]) => {
    recording?.add(lines);
    server.send(lines);
  };
  const onRefused = (write: Parameters<DashboardFeed['recordRefused']>[0][number]) => send(feed.recordRefused([write], nowMs()));
  // Refresh first, which sends the number of lost writes: the page pauses as soon as it receives the lost writes themselves.
  const onLost = (versions: readonly string[]) => void observer.refresh().then(() => send(feed.markLost(versions, nowMs())));
  const load = new Load(options.rate ?? lesson?.rate ?? (isOwn ? TEMPORARY_CLUSTER_RATE : 0), () => observer.leaderUrl, onRefused, onLost);
  void load.hasBegun.then(() => out.note(`writing to the keys ${KEY_RANGE}${isOwn ? '' : ', which stay in the cluster'}`));
  const observer = new Observer({
    find,
    feed,
    rate: () => load.rate,
    lost: () => load.lost,
    onReplaced: () => load.forget(),
    onLines: send,
  });
  const actions = {
    name,
    find,
    load,
    look: () => observer.refresh(),
    warn: (text: string) => out.warn(text),
    signal: ending.signal,
    entry: nodeEntry(),
  };
  const server = new DashboardServer({
    token,
    history: (sinceMs) => [...(lessonLine.atMs > sinceMs ? [lessonLine] : []), ...feed.history(sinceMs, nowMs())],
    act: (body) => perform(body, actions),
  });
  try {
    const url = `http://127.0.0.1:${await listen(server, options.port)}/#${token}`;
    await observer.refresh();
    out.result({
      table: () => `the dashboard is at ${out.paint('bold', url)}\n${describeCluster(name, isOwn, context.remote?.url)}`,
      json: { url, cluster: name, is_own: isOwn },
    });
    if (options.open) void openPage(context, server.addressToOpen(), url);
    await Promise.all([observer.run(ending.signal), load.run(ending.signal)]);
  } finally {
    ending.abort();
    await server.close();
    if (isOwn) {
      for (const failure of await out.step(`removing cluster "${name}"`, remove)) out.warn(failure);
    }
    await recording?.save(out);
  }
}

/** Returns which cluster the page shows and why, and what Ctrl-C does to it. */
export function describeCluster(name: string, isOwn: boolean, url?: string): string {
  if (isOwn) return `it shows the temporary cluster "${name}". Ctrl-C ends both`;
  return (
    `it shows ${url === undefined ? `cluster "${name}", which was running already` : `the cluster at ${url}`}. ` +
    'Ctrl-C ends only the dashboard'
  );
}

/** Starts to record the lines that are sent to pages. Throws before anything runs if the file could not be written. */
async function startRecording(
  file: string,
): Promise<{ readonly add: (lines: readonly DashboardLine[]) => void; readonly save: (out: Context['out']) => Promise<void> }> {
  // Imported here, because only --save needs these modules.
  const { mustTakePage, writePage } = await import('../../bench/run-folder/overwrite-guard.ts');
  const { Recording } = await import('./recording.ts');
  mustTakePage('--save', file, PLAYGROUND_FILE);
  const recording = new Recording();
  return {
    add: (lines) => recording.add(lines),
    save: async (out) => {
      if (recording.lines.length === 0) return out.warn('nothing was seen that could be saved');
      await writePage('--save', file, recording.pageOf(readFileSync(PLAYGROUND_FILE, 'utf8')));
      out.note(`the last minutes are in ${file}: open it in a browser or share it`);
    },
  };
}

/** A lesson, and the cluster that it is about. */
interface PreparedLesson {
  readonly lesson: Lesson;
  readonly spec: ClusterSpecInput;
  readonly failoverMs: number;
  readonly rate: number;
}

/** Throws `usage` for a lesson with mistakes. */
async function prepareLesson(nameOrFile: string, { out, signal }: Context): Promise<PreparedLesson> {
  const { clusterOf, isRead, lessonWarnings, readLesson } = await import('../lesson-files.ts');
  const lesson = await readLesson(nameOrFile, signal);
  if (lesson.steps.some((step) => step.do.some(isRead)))
    throw usage(
      `--lesson: this lesson reads at a follower. ${WHY_NO_READS}: run ${suggest(`playground --lesson ${shellWord(nameOrFile)}`, '')}`,
    );
  for (const warning of lessonWarnings(lesson)) out.warn(warning);
  const { followers, quorum, delays, seed, failoverMs, rate } = clusterOf(lesson);
  return { lesson, spec: { followers, quorum, delay: formatDelays(delays), seed }, failoverMs, rate };
}

interface ChosenCluster {
  readonly name: string;
  /** Present for a temporary cluster that the dashboard has started. */
  readonly remove?: TemporaryCluster['remove'];
  /** Returns the cluster as it is known now; null if there is none. */
  readonly find: () => Cluster | null;
}

/** Throws what `up` and `discover` throw. */
async function chooseCluster(context: Context, options: DashboardOptions, lesson: PreparedLesson | null): Promise<ChosenCluster> {
  const { clusterName, remote, isLeaderTyped, out, signal } = context;
  const { failover, nodePort: port } = options;
  const failoverMs = failover ?? lesson?.failoverMs;
  if (remote !== null && (lesson === null || isLeaderTyped)) {
    if (lesson !== null) throw usage('--lesson: expected no --leader, because a lesson gets a cluster of its own');
    const cluster = await discover(remote);
    return { name: clusterName, find: () => cluster };
  }
  const fits = (shape: ComposeShape): boolean => failoverMs === undefined || failoverMs === shape.failoverMs;
  const state = readState(clusterPaths(clusterName));
  const ofCompose = state === null && lesson === null && port === undefined ? await composeClusterOf(context, { fits }) : null;
  if (ofCompose !== null) return { name: ofCompose.name, find: followContainers(ofCompose, signal, fits) };
  if (lesson === null) await noteUnusedContainers(context);
  if (lesson === null && state !== null && (await isRunning(state))) {
    if (failoverMs !== undefined && failoverMs !== failoverMsOf(state)) {
      const why = `cluster "${clusterName}" runs already, ${failoverMsOf(state) === 0 ? 'without it' : `with ${failoverMsOf(state)}ms`}`;
      throw usage(`--failover: ${why}: omit the option, or stop the cluster first with ${suggest('down', nameOption(clusterName))}`);
    }
    const { title, onlyQuorum } = traitsOf(state.spec.store);
    if (onlyQuorum !== null)
      throw usage(
        `expected a cluster whose quorum can be chosen, but ${title} always waits for a majority: choose another one with --name`,
      );
    return { name: clusterName, find: () => readState(clusterPaths(clusterName)) };
  }
  // If a cluster of that name exists, use another name, because its owner may still need its data.
  const name = state === null ? clusterName : temporaryName('dashboard');
  const spec = parseTemporarySpec({ ...lesson?.spec, name, port, settings: failoverSetting(failoverMs) });
  try {
    const { remove } = await out.step(`starting cluster "${name}"`, () =>
      startTemporary(spec, { canBeKept: true, signal, entry: nodeEntry() }),
    );
    return { name, remove, find: () => readState(clusterPaths(name)) };
  } catch (error) {
    // Another command has started a cluster of that name meanwhile.
    if (error instanceof KvctlError && error.code === 'cluster_differs' && hasState(clusterPaths(name)))
      return chooseCluster(context, options, lesson);
    throw error;
  }
}

/** Returns the cluster as Docker last reported it, and asks again in the background, because containers are stopped and started. */
function followContainers(first: Cluster, signal: AbortSignal, fits: (shape: ComposeShape) => boolean): () => Cluster | null {
  let latest: Cluster | null = first;
  let dueMs = 0;
  const refresh = async (): Promise<void> => {
    dueMs = Number.POSITIVE_INFINITY;
    latest = await findComposeCluster(process.cwd(), { signal, fits }).catch(() => null);
    dueMs = performance.now() + CONTAINER_POLL_MS;
  };
  return () => {
    if (performance.now() >= dueMs) void refresh();
    return latest;
  };
}

/** Returns the port. Throws `port_taken`. */
async function listen(server: DashboardServer, wanted: number | undefined): Promise<number> {
  const ports = wanted === undefined ? Array.from({ length: PORTS_TO_TRY }, (_, index) => FIRST_PORT + index) : [wanted];
  for (const port of ports) if (await server.listen(port)) return port;
  throw portTaken(ports[0] as number, 'choose another one with --port');
}

/** Returns the token of this user's pages. It stays the same, so that a tab goes on when the dashboard is started again. */
function loadOrCreateToken(): string {
  const home = stateHome();
  requirePrivateHome(home);
  const file = join(home, 'dashboard-token');
  const known = existsSync(file) ? readFileSync(file, 'utf8').trim() : '';
  if (/^[0-9a-f]{48}$/.test(known)) return known;
  const token = randomBytes(24).toString('hex');
  replaceFile(file, `${token}\n`);
  return token;
}
