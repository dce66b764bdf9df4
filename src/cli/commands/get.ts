/**
 * `kvctl get KEY`: prints only the value, a string without quotes. With -o json it prints the whole answer. On a terminal, a
 * remark shows the version for `kvctl put --if-version`.
 */

import { type Command, Option } from 'commander';
import { host } from '../../io/host/host.ts';
import { KvctlError } from '../../lib/errors.ts';
import { commandLine } from '../../lib/suggested-command.ts';
import type { Context } from '../context.ts';
import { duration, examples, writtenVersion } from '../options/parsers.ts';
import { countdown, targetNodeOf } from '../target.ts';

interface GetOptions {
  readonly node: string;
  readonly read?: 'committed' | 'local' | 'linearizable';
  readonly minVersion?: string;
  /** Longest duration of the call, in ms. */
  readonly timeout?: number;
}

export function describe(command: Command): void {
  const modes = 'what the read guarantees (default: committed on the leader, local on a follower)';
  command
    .argument('<key>', 'the key')
    .addOption(new Option('--node <node>', 'node to ask').default('leader'))
    .addOption(new Option('--read <mode>', modes).choices(['committed', 'local', 'linearizable']))
    .option('--min-version <version>', 'wait until the node holds this version, which a write returned', writtenVersion())
    .option('--timeout <duration>', 'timeout, for example 500ms or 2s', duration)
    .addHelpText(
      'after',
      `${examples('kvctl get greeting', 'kvctl get greeting --node n4 --min-version 1.7', 'kvctl get user:1 -o json')}

A string is printed without quotes, so that "1" looks like 1; -o json tells them apart.
The version, for \`kvctl put --if-version\`, is shown on a terminal and by -o json.`,
    );
}

export async function run(context: Context, options: GetOptions, key: string): Promise<void> {
  const { read, minVersion, timeout } = options;
  const left = countdown(timeout);
  const { client, node } = await targetNodeOf(context, {
    selector: options.node,
    left,
    readFrom: (id) => commandLine(`get --node ${id} ${key.startsWith('-') ? '-- ' : ''}${host.quoteForShell(key)}`),
  });
  const warnOfPending = (version: string | null | undefined): void => {
    if (version !== undefined)
      context.out.warn(`a newer write${version === null ? '' : `, ${version},`} waits for its quorum and may still take effect`);
  };
  const { pending_version: pendingVersion, ...answer } = await client
    .get(node.url, key, { read, minVersion, timeoutMs: minVersion === undefined ? undefined : left() })
    .catch((error: unknown) => {
      if (error instanceof KvctlError) warnOfPending(error.detail.pending_version);
      throw error;
    });
  warnOfPending(pendingVersion);
  const { value } = answer;
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  context.out.result({ table: () => text, json: answer, content: 'value' });
  if (context.out.isTty && context.out.format === 'table') context.out.note(`version ${answer.version}`);
}
