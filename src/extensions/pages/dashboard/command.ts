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
import type { Context } from '../../../cli/context.ts';
import { openPage } from '../../../cli/open-page.ts';
import { failoverOption } from '../../../cli/options/failover.ts';
import { examples, integer, path, usage } from '../../../cli/options/parsers.ts';
import { portTaken } from '../../../cluster/drivers/ports.ts';
import { requirePrivateHome, stateHome } from '../../../cluster/state/paths.ts';
import { host } from '../../../io/host/host.ts';
import { replaceFile } from '../../../io/private-files.ts';
import { formatDelays } from '../../../lib/delay-plan.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import type { DashboardLine } from '../model/dashboard-protocol.ts';
import { pagePort } from '../page-port.ts';
import { PLAYGROUND_FILE } from '../playground-file.ts';
import { WHY_NO_READS } from './actions.ts';
import { chooseCluster, type PreparedLesson } from './choose-cluster.ts';
import { Dashboard } from './dashboard.ts';
import { KEY_RANGE, MAX_RATE } from './load.ts';
import type { DashboardServer } from './server.ts';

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
  const failoverMs = options.failover ?? lesson?.failoverMs;
  const cluster = await chooseCluster(context, { lesson, failoverMs, port: options.nodePort });
  const { name, remove } = cluster;
  const isOwn = remove !== undefined;
  context.setCleanUpMessage(
    isOwn
      ? `removing the temporary cluster "${name}" (press Ctrl-C again to skip this)`
      : 'ending the dashboard; the cluster stays as it is now',
  );
  const defaultRate = isOwn ? TEMPORARY_CLUSTER_RATE : 0;
  const dashboard = new Dashboard({
    cluster,
    lesson: lesson?.lesson ?? null,
    rate: options.rate ?? lesson?.rate ?? defaultRate,
    token,
    signal,
    onLines: (lines) => recording?.add(lines),
    engines: context.engines,
    warn: (text) => out.warn(text),
  });
  const { load, observer, server } = dashboard;
  const keys = isOwn ? KEY_RANGE : `${KEY_RANGE}, which stay in the cluster`;
  void load.hasBegun.then(() => out.note(`writing to the keys ${keys}`));
  try {
    const port = await listen(server, options.port);
    const url = `http://127.0.0.1:${port}/#${token}`;
    await observer.refresh();
    out.result({
      table: () => `the dashboard is at ${out.paint('bold', url)}\n${describeCluster(name, isOwn, context.remote?.url)}`,
      json: { url, cluster: name, is_own: isOwn },
    });
    if (options.open) void openPage(context, server.addressToOpen(), url);
    await dashboard.run();
  } finally {
    await dashboard.close();
    if (isOwn) {
      for (const failure of await out.step(`removing cluster "${name}"`, remove)) out.warn(failure);
    }
    await recording?.save(out);
  }
}

/** Returns which cluster the page shows and why, and what Ctrl-C does to it. */
function describeCluster(name: string, isOwn: boolean, url?: string): string {
  if (isOwn) return `it shows the temporary cluster "${name}". Ctrl-C ends both`;
  const shown = url === undefined ? `cluster "${name}", which was running already` : `the cluster at ${url}`;
  return `it shows ${shown}. Ctrl-C ends only the dashboard`;
}

/** Starts to record the lines that are sent to pages. Throws before anything runs if the file could not be written. */
async function startRecording(
  file: string,
): Promise<{ readonly add: (lines: readonly DashboardLine[]) => void; readonly save: (out: Context['out']) => Promise<void> }> {
  // Imported here, because only --save needs these modules.
  const { requireWritablePageFile, writePage } = await import('../../../bench/run-folder/overwrite-guard.ts');
  const { Recording } = await import('./recording.ts');
  requireWritablePageFile('--save', file, PLAYGROUND_FILE);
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

/** Throws `usage` for a lesson with mistakes. */
async function prepareLesson(nameOrFile: string, { signal }: Context): Promise<PreparedLesson> {
  const { clusterOf, isRead, readLesson } = await import('../lesson-files.ts');
  const lesson = await readLesson(nameOrFile, signal);
  if (lesson.steps.some((step) => step.do.some(isRead)))
    throw usage(
      `--lesson: this lesson reads at a follower. ${WHY_NO_READS}: run ${suggest(`playground --lesson ${host.quoteForShell(nameOrFile)}`, '')}`,
    );
  const { followers, quorum, delays, seed, failoverMs, rate } = clusterOf(lesson);
  return { lesson, spec: { followers, quorum, delay: formatDelays(delays), seed }, failoverMs, rate };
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
