/** Turns anything that was thrown into a message and an exit code. A mistake in the command line also gets the usage line. */
import { type Command, CommanderError } from 'commander';
import { EXIT, KvctlError } from '../lib/errors.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { CommandTable } from './command.ts';
import { usualUse } from './short-help.ts';
import { dashesHint, suggestionFor, withoutHarmfulSuggestion } from './suggestions.ts';

const UNKNOWN_WORDS = ['commander.unknownCommand', 'commander.unknownOption', 'commander.excessArguments'];

export interface Failure {
  readonly exitCode: number;
  /** Null if there is nothing to say, because help was printed or the reader of stdout has gone. */
  readonly error: KvctlError | null;
}

export interface Circumstances {
  readonly commands: CommandTable;
  /** True if the command ran on a cluster that --leader named. */
  readonly isRemote?: boolean;
  /** False if the command was not interrupted, so that an aborted call is an ordinary failure. */
  readonly isAborted?: boolean | undefined;
}

/**
 * Explains an error.
 * @param command the command whose words were parsed, or whose command ran
 */
export function describeFailure(
  thrown: unknown,
  command: Command,
  { commands, isRemote = false, isAborted = true }: Circumstances,
): Failure {
  if (thrown instanceof CommanderError) {
    if (thrown.exitCode === 0) return { exitCode: EXIT.ok, error: null };
    return {
      exitCode: EXIT.usage,
      error: new KvctlError('usage', `${withoutPasswords(parseMessage(thrown, command, commands))}\n${usageOf(command)}`, {}, thrown),
    };
  }
  if (thrown instanceof KvctlError) {
    if (thrown.code === 'unauthorized' && isRemote) return { exitCode: thrown.exitCode, error: withTokenAdvice(thrown) };
    // The usage line does not help if the system lacks a feature.
    if (thrown.code !== 'usage' || thrown.detail.feature !== undefined) return { exitCode: thrown.exitCode, error: thrown };
    const hints = thrown.detail.is_stray_word ? [usualUse(command, commands[command.name()]?.shortHelp)] : [];
    const message = [withoutPasswords(thrown.message), ...hints, usageOf(command)].join('\n');
    return { exitCode: EXIT.usage, error: new KvctlError('usage', message, thrown.detail, thrown) };
  }
  // `context.signal` was aborted on Ctrl-C, for which main returns the exit code, or because the reader of stdout has gone.
  if (isAborted && thrown instanceof Error && thrown.name === 'AbortError') return { exitCode: EXIT.ok, error: null };
  if ((thrown as NodeJS.ErrnoException).syscall === 'uv_cwd') {
    const error = new KvctlError('io', 'expected a current directory, but it was removed: change to another one', {}, thrown);
    return { exitCode: error.exitCode, error };
  }
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const advice = 'this is a bug in kvctl: please report it with what KVCTL_DEBUG=1 prints';
  return { exitCode: EXIT.error, error: new KvctlError('internal', `unexpected error: ${message}\n${advice}`, {}, thrown) };
}

/** The node's message cannot say how kvctl gets its token. */
function withTokenAdvice(error: KvctlError): KvctlError {
  const advice = 'give the token of that cluster in a file, --token-file FILE, or in KVCTL_TOKEN';
  return new KvctlError('unauthorized', `${error.finding}\n${advice}`, error.detail, error);
}

/** Returns the stacks of the error and its causes, which are printed with KVCTL_DEBUG. */
export function stackOf(error: KvctlError): string {
  const causes: string[] = [];
  for (let at: unknown = error; at instanceof Error; at = at.cause) causes.push(at.stack ?? at.message);
  return withoutPasswords(causes.join('\ncaused by: '));
}

/** Hides who the URLs in a text sign in as. One that was typed in the wrong place is repeated by the parser's messages. */
function withoutPasswords(text: string): string {
  return text.replace(/(\w:\/\/)[^\s"']*@/g, '$1…@');
}

/** Returns commander's message on one line, with a hint or else the usual use of the command. */
function parseMessage(thrown: CommanderError, command: Command, commands: CommandTable): string {
  switch (thrown.code) {
    case 'commander.help':
      return `expected a command, got none; ${suggest('--help')} lists them`;
    case 'commander.missingArgument':
      return (
        `expected ${argumentsOf(command)}, ` +
        `got ${command.args.length === 0 ? 'nothing' : command.args.map((arg) => JSON.stringify(arg)).join(' ')}`
      );
    default: {
      const guess = suggestionFor(thrown, command);
      const message = thrown.message
        .replace(/^error: /, '')
        .replace(/^command-argument value .* is invalid for argument '(\w+)'\. /s, '<$1>: ')
        .replaceAll('\n', ' ');
      if (guess !== null) return `${message.replace(/ \(Did you mean .*\?\)$/, '')} (${guess})`;
      const dashes = dashesHint(thrown, command);
      const harmless = withoutHarmfulSuggestion(message, commands) + (dashes === null ? '' : ` (${dashes})`);
      // An option of another tool is often spelt like an unrelated one, so only a guessed command replaces the usual use.
      const isCorrected = thrown.code === 'commander.unknownCommand' && harmless.endsWith('?)');
      return UNKNOWN_WORDS.includes(thrown.code) && !isCorrected
        ? `${harmless}\n${usualUse(command, commands[command.name()]?.shortHelp)}`
        : harmless;
    }
  }
}

function argumentsOf(command: Command): string {
  const help = command.createHelp();
  return command.registeredArguments.map((argument) => `<${help.argumentTerm(argument)}>`).join(' ');
}

function usageOf(command: Command): string {
  const path = command.parent === null ? command.name() : `${command.parent.name()} ${command.name()}`;
  return `usage: ${command.createHelp().commandUsage(command)}\nhelp:  ${path} --help`;
}
