/** The command line. command.ts explains how a command is written. */

import type { EventEmitter } from 'node:events';
import { existsSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import type { Command } from 'commander';
import { keepModules } from '#entry';
import { findInPath } from '../io/find-in-path.ts';
import { requireFeature } from '../io/host/features.ts';
import { host } from '../io/host/host.ts';
import { watchSuspensions } from '../io/suspension.ts';
import { EXIT, KvctlError } from '../lib/errors.ts';
import { programName, setInvocation } from '../lib/suggested-command.ts';
import { visible } from '../lib/text.ts';
import type { CommandEntry, CommandTable } from './command.ts';
import type { Context } from './context.ts';
import { describeFailure, stackOf } from './errors.ts';
import type { Extension } from './extension.ts';
import { selectRemote } from './options/remote.ts';
import { joinRepeatedLists } from './options/repeated-lists.ts';
import { printText, sanitize } from './output/terminal.ts';
import { commandOptions, createProgram, type GlobalOptions, overview } from './program.ts';
import { enginesOf } from './services.ts';
import { shortenHelp } from './short-help.ts';
import { Interrupts } from './signals.ts';
import { afterDashes } from './suggestions.ts';

/** What src/commands.ts has put together. */
export interface Parts {
  /** Those of the core and of the extensions. */
  readonly commands: CommandTable;
  readonly extensions: readonly Extension[];
}

/** Runs the words after `kvctl` and returns the exit code. Never throws. */
export async function main(args: readonly string[], parts: Parts): Promise<number> {
  const { commands } = parts;
  const interrupts = new Interrupts((text) => process.stderr.write(`${text}\n`));
  surviveClosedPipes(() => interrupts.stopWriting());
  setInvocation({ program: typedProgram(), commandNames: Object.keys(commands) });
  const program = createProgram(commands);
  // Commander's own listener prints the version, so this one has to come first. Its types hide that a command is an EventEmitter.
  (program as unknown as EventEmitter).prependListener('option:version', () => refuseVersionAsData(args, commands));
  let command = program;
  let context: Context | undefined;
  let exitCode: number = EXIT.ok;
  const failShell = (): void => {
    // An error in a global option comes before commander has chosen the command.
    const entry = commands[command === program ? (commandNameIn(args, commands) ?? '') : command.name()];
    const isShellCode = entry?.isEvaluated === true && program.opts<GlobalOptions>().output === 'table';
    if (isShellCode && host.failingLine !== null) process.stdout.write(`${host.failingLine}\n`);
  };
  interrupts.beforeExit = failShell;

  program.hook('preSubcommand', async (_program, chosen) => {
    const entry = commands[chosen.name()]!;
    const { describe, run } = await entry.load();
    command = chosen;
    describe(chosen);
    joinRepeatedLists(chosen);
    if (args.find((arg) => arg === '-h' || arg === '--help') === '-h') shortenHelp(chosen, entry.shortHelp);
    chosen.action(async () => {
      const ready = await createContext(program, entry, parts, interrupts);
      context = ready;
      if (entry.feature !== undefined) requireFeature(entry.feature, chosen.name());
      interrupts.isGraceful = entry.cleansUp ?? false;
      if (entry.cleansUp) keepModules(import.meta.dirname);
      // Each command declares its own options and arguments, which commander has parsed.
      const options = commandOptions(program, chosen) as never;
      try {
        exitCode = (await run(ready, options, ...(chosen.processedArgs as never[]))) ?? EXIT.ok;
      } catch (error) {
        throw error instanceof KvctlError ? await explainError(error, ready, chosen.name()) : error;
      }
    });
  });

  try {
    if (args[0] === '__complete') await printCandidates(args.slice(1), commands);
    else if (args.length === 0) printText(process.stdout, overview(commands), { width: process.stdout.columns || 80 });
    else await program.parseAsync(withHelp(args), { from: 'user' });
  } catch (thrown) {
    const failure = describeFailure(thrown, command, { commands, isRemote: context?.remote != null, isAborted: context?.signal.aborted });
    if (failure.error !== null) printFailure(failure.error, context);
    exitCode = failure.exitCode;
  }
  if (exitCode !== EXIT.ok) failShell();
  setInvocation();
  if (exitCode === EXIT.violation && commands[command.name()]?.keepsViolation) return exitCode;
  return interrupts.isInterrupted ? EXIT.interrupted : exitCode;
}

/** Returns a more helpful error for a port that is taken, and for a cluster that does not run, is broken or is old. Any other error stays. */
async function explainError(error: KvctlError, context: Context, commandName: string): Promise<KvctlError> {
  if (error.code === 'port_taken') {
    const { explainTakenPort } = await import('./taken-port.ts');
    return explainTakenPort(error, context);
  }
  if (error.code === 'no_cluster' || error.detail.is_stopped) {
    const { explainNoCluster } = await import('./no-cluster.ts');
    return explainNoCluster(error, context, commandName);
  }
  if (context.usedCluster === null || context.signal.aborted) return error;
  if (error.code === 'other_protocol') {
    const { otherProtocolWarning } = await import('../cluster/inspect/other-protocol.ts');
    return new KvctlError(error.code, otherProtocolWarning(context.usedCluster) ?? error.message, error.detail, error);
  }
  const { withDiagnosis } = await import('../cluster/inspect/diagnosed-error.ts');
  const diagnosed = await withDiagnosis(error, context.usedCluster);
  if (diagnosed.code !== 'quorum_not_met') return diagnosed;
  return (await import('./long-delays.ts')).withLongDelay(diagnosed, context.usedCluster);
}

/** @param context undefined if the command failed before it began to run */
function printFailure(error: KvctlError, context: Context | undefined): void {
  if (context === undefined) printText(process.stderr, `kvctl: ${error.message}\n`);
  else context.out.failure(error);
  if (process.env['KVCTL_DEBUG']) process.stderr.write(sanitize(`${stackOf(error)}\n`));
}

function commandNameIn(args: readonly string[], commands: CommandTable): string | undefined {
  return args.find((arg) => Object.hasOwn(commands, arg));
}

/** `kvctl put flag -V` would print the version and succeed without a write. */
function refuseVersionAsData(args: readonly string[], commands: CommandTable): void {
  const at = args.findIndex((arg) => arg === '--version' || /^-q?V/.test(arg));
  const name = commandNameIn(args.slice(0, at), commands) ?? '';
  if (!['put', 'get', 'del'].includes(name) || (args.length === 2 && args[at] === '--version')) return;
  throw new KvctlError('usage', `${args[at]} is not an option of ${name} (${afterDashes(`${args[at]}`)})`);
}

/** After `npm ci`, `kvctl` is not on the PATH. npm sets this variable for all programs that it starts. */
function typedProgram(): string {
  if (process.env['npm_config_user_agent'] !== undefined) return 'npx kvctl';
  const isInClone = existsSync('bin/kvctl') && resolve('bin/kvctl') === process.argv[1];
  return isInClone && findInPath('kvctl') === null ? 'node bin/kvctl' : 'kvctl';
}

/** `kvctl help` and `kvctl help COMMAND` print help, too. */
function withHelp(args: readonly string[]): string[] {
  return args[0] === 'help' ? [...args.slice(1), '--help'] : [...args];
}

/** Prints one candidate per line, followed by a tab and its description. */
async function printCandidates(words: readonly string[], commands: CommandTable): Promise<void> {
  const { completionsFor } = await import('./completion.ts');
  const lines = (await completionsFor(words, commands)).map(({ text, description }) => `${visible(text)}\t${visible(description)}\n`);
  process.stdout.write(lines.join(''));
}

/** output/output.ts is imported here and not above, because help does not need it and should be fast. */
async function createContext(
  program: Command,
  entry: CommandEntry,
  { commands, extensions }: Parts,
  interrupts: Interrupts,
): Promise<Context> {
  watchSuspensions();
  const { Output } = await import('./output/output.ts');
  const globals = program.opts<GlobalOptions>();
  if (globals.json && globals.output !== 'json') throw new KvctlError('usage', `--json cannot be used with -o ${globals.output}`);
  const remote = await selectRemote(program, entry);
  const named = globals.name === 'default' ? '' : ` -n ${globals.name}`;
  const cluster = remote?.option ?? named;
  const takesCluster = (name: string): boolean => Object.hasOwn(commands, name) && commands[name]?.hasNoCluster !== true;
  setInvocation({
    program: programName(),
    commandNames: Object.keys(commands),
    clusterOptionFor: (name) => (takesCluster(name) ? cluster : ''),
    hasProcesses: remote === null,
  });
  const options = { format: globals.output, color: globals.color, isQuiet: globals.quiet ?? false, isWide: globals.wide ?? false };
  const out = new Output(options, process);
  const home = process.env['KVCTL_HOME'];
  if (home && !isAbsolute(home) && !home.startsWith('~'))
    out.note(`KVCTL_HOME is a relative path, which is ${resolve(home)} in this directory`);
  return {
    clusterName: globals.name,
    remote,
    isClusterNamed: remote !== null || program.getOptionValueSource('name') !== 'default',
    isNameTyped: program.getOptionValueSource('name') === 'cli',
    mustBeQuick: entry.mustBeQuick ?? false,
    isLeaderTyped: program.getOptionValueSource('leader') === 'cli',
    isLocal: entry.isLocal ?? false,
    acceptsAnyProtocol: entry.acceptsAnyProtocol ?? false,
    usedCluster: null,
    extensions,
    engines: enginesOf(extensions),
    out,
    signal: interrupts.signal,
    setInterruptMessage: (text) => {
      interrupts.interruptMessage = text;
    },
    setCleanUpMessage: (text) => {
      interrupts.cleanUpMessage = text;
    },
    forwardSignals: (receiver) => {
      interrupts.receiver = receiver;
    },
    // Few commands read it, and Node makes it when it is first asked for.
    get stdin() {
      return process.stdin;
    },
  };
}

/**
 * A reader that has gone, as in `kvctl list | head -1`, is not an error: the rest of the output is dropped. Other errors, such as
 * a full disk, end kvctl.
 */
function surviveClosedPipes(onClosed: () => void): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE' || process.stdout.isTTY) return onClosed();
    process.stderr.write(`kvctl: expected to write the result to stdout, got ${error.message}\n`);
    process.exit(EXIT.error);
  });
  process.stderr.on('error', () => {});
}
