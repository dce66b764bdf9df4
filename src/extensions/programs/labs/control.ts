/**
 * Stops and starts nodes by the user's own shell commands, such as `docker stop {node}`. The only text that is inserted is the name of a
 * node, which has no character that means anything to a shell.
 *
 * A command runs in a session of its own, so Ctrl-C does not reach it, and a command that restores something is not cut short. Its output
 * goes to a temporary file, because programs that it leaves running (`server &`) may go on writing there.
 */

import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { outlivingCommand } from '../../../io/outliving-command.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { LabNode, NodeControl } from './servers.ts';

/** Time limit of a command, in ms. `docker stop` alone waits ten seconds before it kills a program. */
const COMMAND_MS = 60_000;
const SHOWN_CHARACTERS = 600;
/** Names of nodes that are safe in a shell command: letters, digits, and the punctuation of hosts, ports and container names. */
export const NODE_NAME = /^[A-Za-z0-9][A-Za-z0-9._:-]*$/;

/** `{node}` in both commands stands for the name of a node. */
export function shellControl(stop: string, start: string): NodeControl {
  const runFor = (option: string, command: string) => (nodes: readonly LabNode[]) =>
    all(
      nodes.map(async ({ name }) => {
        const failure = await runCommand(command.replaceAll('{node}', name));
        if (failure === null) return;
        const output = failure.output === '' ? '' : `: ${failure.output}`;
        throw new KvctlError('node_failed', `${option} failed for ${name} (${failure.reason})${output}`);
      }),
    );
  return { stop: runFor('--stop-cmd', stop), start: runFor('--start-cmd', start) };
}

/** Waits for all of them and then throws the first error, so that one failure does not keep the others from being done. */
async function all(work: readonly Promise<void>[]): Promise<void> {
  const failure = (await Promise.allSettled(work)).find(({ status }) => status === 'rejected');
  if (failure?.status === 'rejected') throw failure.reason;
}

/** A command may contain a token, so a message names the option instead of the command. */
export interface CommandFailure {
  /** Such as `exit 7`. It contains no part of the command. */
  readonly reason: string;
  /** The end of what the command has printed. */
  readonly output: string;
}

/** Runs a shell command to its end. Returns null if it succeeds. */
export async function runCommand(command: string): Promise<CommandFailure | null> {
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-check-'));
  const file = join(directory, 'output');
  const output = openSync(file, 'a+');
  try {
    const [shell, ...args] = outlivingCommand(['/bin/sh', '-c', command]);
    // With a file as output, execa does not wait for a server that the command started in the background.
    const stdio = ['ignore', output as 3, output as 3] as const;
    const options = { timeout: COMMAND_MS, killSignal: 'SIGKILL', killDescendants: true } as const;
    const { failed, exitCode, signal, code } = await execa(shell, args, { ...options, detached: true, stdio, reject: false });
    if (!failed) return null;
    const reason = exitCode === undefined ? `${signal ?? code}` : `exit ${exitCode}`;
    return { reason, output: readFileSync(file, 'utf8').trim().slice(-SHOWN_CHARACTERS) };
  } finally {
    closeSync(output);
    rmSync(directory, { recursive: true, force: true });
  }
}

/** How much of a server's log is shown with its error. */
const LOG_LINES = 10;

/** Returns the last lines that a node has printed; an empty text if they cannot be read. */
export async function lastOutput(control: NodeControl | null, node: LabNode): Promise<string> {
  const lines = (await control?.outputOf?.(node, LOG_LINES)) ?? '';
  // Compose begins each line with the name of the container.
  return lines.replace(/^[\w.-]+ +\| ?/gm, '').trim();
}
