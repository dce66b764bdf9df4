/** `kvctl ls`: lists the clusters that were started on this machine and not purged, and the running containers of the Compose file. */
import type { Command } from 'commander';
import type { UserProject } from '../../cluster/drivers/compose/user-project.ts';
import { runningIn } from '../../cluster/inspect/project-cluster.ts';
import { listClusters } from '../../cluster/inspect/status.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { lookForRunningProjects } from '../compose-target.ts';
import type { Context } from '../context.ts';
import { examples } from '../options/parsers.ts';

interface ContainerRow {
  readonly project: string;
  readonly nodes: number;
  readonly running: number;
  /** The address of the first running node. */
  readonly url: string | null;
}

export function describe(command: Command): void {
  command.addHelpText('after', examples('kvctl ls', 'kvctl ls -o json'));
}

export async function run(context: Context): Promise<void> {
  const [rows, projects] = await Promise.all([listClusters(), lookForRunningProjects(context)]);
  const containers = projects.map(containerRowOf);
  const containerLines = containers.map(
    ({ project, running, nodes, url }) =>
      `Compose project "${project}": ${running} of ${nodes} containers are running, the first at ${url}`,
  );
  const clusterTable = (): string => {
    // The column is only shown if clusters differ in it.
    const isMixed = rows.some(({ target }) => target !== 'local');
    const cells = rows.map((row) => [
      row.name,
      ...(isMixed ? [row.target] : []),
      row.state,
      `${row.running} of ${row.nodes}${row.paused === 0 ? '' : `, ${row.paused} paused`}`,
      row.first_port === null ? null : `${row.first_port}-${row.last_port}`,
      row.store,
      row.created_at?.replace('T', ' ').slice(0, 16),
    ]);
    return context.out.table(['name', ...(isMixed ? ['target'] : []), 'state', 'running', 'ports', 'store', 'created (UTC)'], cells);
  };
  const table = (): string => {
    const parts = rows.length === 0 ? containerLines : [clusterTable(), ...containerLines];
    return parts.join('\n') || `no cluster is known: start one with ${suggest('up')}`;
  };
  context.out.result({
    table,
    json: { clusters: rows, containers },
    rows,
    columns: ['name', 'target', 'state', 'nodes', 'running', 'paused', 'first_port', 'last_port', 'store', 'created_at'],
  });
}

function containerRowOf(project: UserProject): ContainerRow {
  const running = runningIn(project);
  return { project: project.name, nodes: project.containers.length, running: running.length, url: running[0]?.url ?? null };
}
