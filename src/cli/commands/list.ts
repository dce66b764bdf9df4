/** `kvctl list [PREFIX]`: lists keys in the order of their UTF-8 bytes. */

import { type Command, Option } from 'commander';
import { host } from '../../io/host/host.ts';
import { jsonText } from '../../lib/deep-json.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { ListResponse, ReadFreshness, RolledBackItem } from '../../store/api/api.ts';
import type { Context } from '../context.ts';
import { examples, integer, usage } from '../options/parsers.ts';
import { type TargetNode, targetNodeOf } from '../target.ts';
import { warnOfAge } from '../views/freshness.ts';
import { keyTableFitter } from '../views/key-table.ts';
import { readCommand } from '../views/read-command.ts';

interface ListFlags {
  readonly node: string;
  readonly after?: string;
  readonly limit?: number;
  readonly rolledBack?: true;
}

/** Rows per call; a node returns no more than this. A terminal gets one page, unless --limit says otherwise. */
const PAGE = 1000;
const COLUMNS = ['key', 'value', 'version'] as const;
const ROLLED_BACK_COLUMNS = [...COLUMNS, 'instead', 'acknowledged and lost'];

export function describe(command: Command): void {
  command
    .argument('[prefix]', 'only keys with this prefix')
    .addOption(new Option('--node <node>', 'ask this node; a follower lists what it holds').default('leader'))
    .option('--after <key>', 'only keys after this one')
    .option('--limit <n>', 'maximum number of keys', integer(1))
    .option('--rolled-back', 'list the writes that this node has rolled back')
    .addHelpText('after', examples('kvctl list', 'kvctl list user: --limit 20', 'kvctl list --rolled-back --node n1'));
}

export async function run(context: Context, options: ListFlags, prefix: string | undefined): Promise<void> {
  const readFrom = (node: string): string => listCommand(context, { ...options, node }, prefix);
  const target = await targetNodeOf(context, { selector: options.node, readFrom });
  if (options.rolledBack) return listRolledBack(context, target, options, prefix);
  const isForPeople = context.out.isTty && context.out.format === 'table';
  const limit = options.limit ?? (isForPeople ? PAGE : Number.POSITIVE_INFINITY);
  let count = 0;
  let next: string | null = null;
  let freshness: ReadFreshness = {};
  async function* pages(): AsyncGenerator<ListResponse['items']> {
    let after = options.after;
    do {
      context.signal.throwIfAborted();
      const page = await target.client.list(target.node.url, { prefix, after, limit: Math.min(PAGE, limit - count) });
      freshness = { ...freshness, ...page };
      count += page.items.length;
      next = page.next;
      after = page.next ?? undefined;
      yield page.items;
    } while (next !== null && count < limit);
  }
  const fitted = keyTableFitter(context.out, COLUMNS);
  await context.out.pages({
    pages: pages(),
    columns: COLUMNS,
    cells: (items) => fitted(items.map(({ key, value, version }) => [key, jsonText(value), version])),
    rest: () => ({ next }),
  });
  warnOfAge(context.out, target.node.id, freshness);
  if (count === 0 && prefix?.endsWith('*'))
    context.out.note(
      `no key begins with ${JSON.stringify(prefix)}: a prefix needs no *, ${suggest(`list ${host.quoteForShell(prefix.slice(0, -1))}`)}`,
    );
  if (next !== null) context.out.note(`there are more keys: \`${listCommand(context, { ...options, after: next }, prefix)}\``);
}

function listCommand({ out }: Context, { node, limit, after, rolledBack }: ListFlags, prefix: string | undefined): string {
  const selector = node === 'leader' ? undefined : node;
  return readCommand(out, 'list', prefix, { '--node': selector, '--limit': limit, '--after': after, '--rolled-back': rolledBack });
}

async function listRolledBack(context: Context, { client, node }: TargetNode, options: ListFlags, prefix = ''): Promise<void> {
  if (options.after !== undefined) throw usage('--after: expected no such option with --rolled-back, which lists the oldest first');
  const { unseen_rollbacks: unseen = 0 } = await client.status(node.url);
  const items: RolledBackItem[] = [];
  let isAll = true;
  for await (const item of client.rolledBack(node.url)) {
    context.signal.throwIfAborted();
    const isFull = items.length === options.limit;
    if (!isFull && item.key.startsWith(prefix)) items.push(item);
    else isAll = false;
    if (isFull) break;
  }
  context.out.result({
    table: () =>
      items.length === 0
        ? `${node.id} rolled ${isAll ? 'nothing back' : `back no key that begins with ${JSON.stringify(prefix)}`}`
        : context.out.table(ROLLED_BACK_COLUMNS, keyTableFitter(context.out, ROLLED_BACK_COLUMNS)(items.map(rolledBackCells))),
    json: { node: node.id, items },
    rows: items,
    columns: ['key', 'value', 'version', 'timestamp_ms', 'instead', 'may_lose_acknowledged'],
    content: 'data',
  });
  if (isAll && unseen > 0) await client.markRollbacksSeen(node.url, unseen);
}

function rolledBackCells(item: RolledBackItem): string[] {
  const value = 'value' in item ? jsonText(item.value) : '(deleted)';
  return [item.key, value, item.version, item.instead ?? '-', item.may_lose_acknowledged === false ? 'no' : 'perhaps'];
}
