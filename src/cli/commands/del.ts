/** `kvctl del KEY`: deletes a key. The deletion is a write with its own version, even if the key does not exist. */
import type { Command } from 'commander';
import { visible } from '../../lib/text.ts';
import type { Context } from '../context.ts';
import { addWriteOptions, describeWrite, timedWrite, type WriteCommandOptions } from '../write/write-one.ts';

export function describe(command: Command): void {
  addWriteOptions(command.argument('<key>', 'the key'));
}

export async function run(context: Context, options: WriteCommandOptions, key: string): Promise<void> {
  const { quorum, timeout, ifVersion } = options;
  const answer = await timedWrite(context, key, options, ({ client, node }) =>
    client.del(node.url, key, { quorum, ifVersion, timeoutMs: timeout }),
  );
  const outcome = answer.existed ? 'deleted' : 'did not exist; a delete was recorded anyway';
  context.out.result({ table: () => `${visible(key)}: ${outcome} ${describeWrite(answer)}`, json: answer });
}
