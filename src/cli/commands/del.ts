/** `kvctl del KEY`: deletes a key. The deletion is a write with its own version, even if the key does not exist. */
import type { Command } from 'commander';
import type { Context } from '../context.ts';
import { countdown, targetNodeOf } from '../target.ts';
import { addWriteOptions, describeWrite, timedWrite, type WriteCommandOptions } from '../write/write-one.ts';

export function describe(command: Command): void {
  addWriteOptions(command.argument('<key>', 'the key'));
}

export async function run(context: Context, options: WriteCommandOptions, key: string): Promise<void> {
  const { quorum, timeout, ifVersion } = options;
  const left = countdown(timeout);
  const chosen = await targetNodeOf(context, { left, needs: { quorum: options.quorum } });
  const answer = await timedWrite(context, chosen, { key, quorum, left }, ({ client, node }) =>
    client.del(node.url, key, { quorum, ifVersion, timeoutMs: left() }),
  );
  const outcome = answer.existed ? 'deleted' : 'did not exist; a delete was recorded anyway';
  context.out.result({ table: () => `${key}: ${outcome} ${describeWrite(answer)}`, json: answer });
}
