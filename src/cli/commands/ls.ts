/** `kvctl ls`: lists the clusters that were started on this machine and not purged. */
import type { Command } from 'commander';
import { listClusters } from '../../cluster/inspect/status.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Context } from '../context.ts';
import { examples } from '../options/parsers.ts';

export function describe(command: Command): void {
  command.addHelpText('after', examples('kvctl ls', 'kvctl ls -o json'));
}

export async function run(context: Context): Promise<void> {
  const rows = await listClusters();
  const table = () => {
    if (rows.length === 0) return `no cluster is known: start one with ${suggest('up')}`;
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
  context.out.result({
    table,
    json: { clusters: rows },
    rows,
    columns: ['name', 'target', 'state', 'nodes', 'running', 'paused', 'first_port', 'last_port', 'store', 'created_at'],
  });
}
