/**
 * `kvctl get KEY`: prints only the value, a string without quotes. With -o json it prints the whole answer. On a terminal, a
 * remark shows the version for `kvctl put --if-version`. With several nodes, it prints a row for each.
 */

import { type Command, Option } from 'commander';
import { accessTo } from '../../cluster/inspect/cluster-ref.ts';
import { freshnessOf, type KeyCopy, readCopies } from '../../cluster/inspect/read-copies.ts';
import { resolveWithLastLeader } from '../../cluster/inspect/resolve-nodes.ts';
import { namesGroup } from '../../cluster/spec/selector.ts';
import { jsonText } from '../../lib/deep-json.ts';
import { EXIT, KvctlError } from '../../lib/errors.ts';
import { listItems } from '../../lib/text.ts';
import type { ReadResponse } from '../../store/api/api.ts';
import { DEFAULT_TIMEOUT_MS, KvClient } from '../../store/client/kv-client.ts';
import type { Context } from '../context.ts';
import { duration, examples, writtenVersion } from '../options/parsers.ts';
import { clusterOf, neededFor, targetNodeOf, warnOfMemberChange } from '../target.ts';
import { showCopies } from '../views/copies.ts';
import { warnOfAge } from '../views/freshness.ts';
import { readCommand } from '../views/read-command.ts';

interface GetOptions {
  readonly node: string;
  readonly read?: 'committed' | 'local' | 'linearizable';
  readonly minVersion?: string;
  /** Timeout of the search for the node, and then of the read, in ms. */
  readonly timeout?: number;
}

/** How long one silent node may hold up the rows of the others. */
const SILENT_NODE_MS = 5_000;

export function describe(command: Command): void {
  const modes = 'what the read guarantees (default: committed on the leader, local on a follower)';
  command
    .argument('<key>', 'the key')
    .addOption(new Option('--node <node>', 'node to ask; all or a list like n2,n3 prints a table').default('leader'))
    .addOption(new Option('--read <mode>', modes).choices(['committed', 'local', 'linearizable']))
    .option('--min-version <version>', 'wait until the node holds this version, which a write returned', writtenVersion())
    .option('--timeout <duration>', 'timeout, for example 500ms or 2s', duration)
    .addHelpText(
      'after',
      `${examples('kvctl get greeting', 'kvctl get greeting --node all', 'kvctl get greeting --node n4 --min-version 1.1', 'kvctl get user:1 -o json')}

A string is printed without quotes, so that "1" looks like 1; -o json tells them apart. An empty string prints nothing, not even a line feed.
The version, for \`kvctl put --if-version\`, is shown on a terminal and by -o json.`,
    );
}

export async function run(context: Context, options: GetOptions, key: string): Promise<number> {
  const { node: selector, read, minVersion, timeout } = options;
  // The node must end such a wait itself, because only it can say what it has waited for.
  const mayWait = minVersion !== undefined || read === 'linearizable';
  const get = (client: KvClient, url: string): Promise<ReadResponse> =>
    client.get(url, key, { read, minVersion, timeoutMs: mayWait ? timeout : undefined });
  const isList = namesGroup(selector) || listItems(selector).length > 1;
  const cluster = await clusterOf(context, { timeoutMs: timeout, needs: isList ? 'leader' : neededFor(selector) });
  warnOfMemberChange(context, cluster);
  const ids = selector === 'leader' ? [] : await resolveWithLastLeader(cluster, selector, { timeoutMs: timeout });
  if (ids.length > 1) {
    const timeoutMs = timeout ?? (mayWait ? DEFAULT_TIMEOUT_MS : SILENT_NODE_MS);
    const client = new KvClient({ ...accessTo(cluster), timeoutMs });
    const copies = await readCopies(cluster, ids, timeoutMs, (url) => get(client, url));
    return printCopies(context, key, copies);
  }
  // `--read` is left out, because a follower has only local reads.
  const flags = { '--min-version': minVersion, '--timeout': timeout === undefined ? undefined : `${timeout}ms` };
  const readFrom = (id: string): string => readCommand(context.out, 'get', key, { '--node': id, ...flags });
  const { client, node } = await targetNodeOf(context, { cluster, selector: ids[0] ?? selector, timeoutMs: timeout, readFrom });
  const response = await get(client, node.url).catch((error: unknown) => {
    if (error instanceof KvctlError) warnOfAge(context.out, node.id, error.detail);
    throw error;
  });
  printValue(context, response);
  return EXIT.ok;
}

function printValue(context: Context, response: ReadResponse): void {
  warnOfAge(context.out, response.node, response);
  const { pending_version: _, ...answer } = response;
  const { value } = answer;
  const text = typeof value === 'string' ? value : jsonText(value);
  context.out.result({ table: () => text, json: answer, content: 'value' });
  if (context.out.isTty && context.out.format === 'table') context.out.note(`version ${answer.version}`);
}

/** Returns the exit code. As with one node, it is an error if no value was found. */
function printCopies(context: Context, key: string, copies: readonly KeyCopy[]): number {
  context.out.result(showCopies(context.out, key, copies));
  for (const copy of copies) {
    warnOfAge(context.out, copy.node, freshnessOf(copy));
    if (copy.status === 'unreachable' || copy.status === 'failed') context.out.warn(`${copy.node}: ${copy.error.message}`);
  }
  return copies.some(({ status }) => status === 'found') ? EXIT.ok : EXIT.error;
}
