/**
 * Suggests corrections for unknown words. Most are names from similar tools, or were changed by a text program. Others are
 * corrected by their spelling, but never to a command or option that deletes data or stops nodes.
 */
import type { Command, CommanderError } from 'commander';
import { host } from '../io/host/host.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { CommandTable } from './command.ts';

/** What Docker Compose, Redis and others call what a command does, and commands in full. */
const OTHER_NAMES = new Map(
  Object.entries({
    start: 'up, or restart for single nodes',
    stop: 'down, or kill for single nodes',
    ps: 'status',
    info: 'status',
    nodes: 'status',
    unpause: 'resume',
    set: 'put',
    rm: 'del',
    delete: 'del',
    keys: 'list',
    scan: 'list',
    benchmark: 'bench',
    sweep: 'bench --quorums 1-5',
    destroy: 'down --purge, which deletes the data',
    delay: 'network --delay',
    latency: 'network --delay',
    loss: 'network --loss',
    disconnect: 'partition',
    reconnect: 'heal',
    import: 'put --from',
    load: 'put --from to write many keys, or bench to measure',
    export: 'list -o ndjson',
    dump: 'list -o ndjson',
    watch: 'status --watch, or dashboard',
    version: '--version',
  }),
);

/** The same for options, if necessary with their command. A guess counts only where the command has the option. */
const OPTIONS = new Map(
  Object.entries({
    '--vus': '--concurrency',
    '--clients': '--concurrency',
    '--connections': '--concurrency',
    '--threads': '--concurrency',
    '--parallel': '--concurrency',
    '-c': '--concurrency',
    '--time': '--duration',
    '--latency': '--delay',
    '--threshold': '--expect',
    '-p': '--port',
    'down --volumes': '--purge',
    'down -v': '--purge',
    '--iterations': '--writes',
    '--requests': '--writes',
    '--tail': '--lines',
    '--nodes': '--followers, which leaves out the leader',
    '--replicas': '--followers, which leaves out the leader',
    '--write-quorum': '--quorum',
    'bench --write-quorum': '--quorums',
    '--min-delay': '--delay MIN-MAX, like --delay 0-200',
    '--max-delay': '--delay MIN-MAX, like --delay 0-200',
    '--compose': '--target compose',
    '--export-markdown': '-o md',
    '-v': '--version',
  }),
);

const LONG_DASH = /^-*[\u2010-\u2015\u2212][-\u2010-\u2015\u2212]*/;
/** Spaces at which no line is broken. They come from pages, slides and text programs, and no shell splits words at them. */
const FIXED_SPACE = /[\u00a0\u2007\u202f]/;

const DELETES = '--purge';
const BY_SPELLING = / \(Did you mean (?:one of )?(.*)\?\)$/;

/** Returns what to type instead, in words that follow the message; null without a guess. */
export function suggestionFor({ code, message }: CommanderError, command: Command): string | null {
  if (FIXED_SPACE.test(message)) return 'it contains a non-breaking space (copied from a document). Replace it with a normal space';
  const dashed = command.args.find((arg) => LONG_DASH.test(arg));
  if (dashed !== undefined) {
    const dash = /^[^\w]*\w$/u.test(dashed) ? '-' : '--';
    return `${dashed} begins with a long dash (copied from a document): type ${dashed.replace(LONG_DASH, dash)}`;
  }
  if (code === 'commander.unknownCommand') return asQuestion(commandFor(`${command.args[0]}`.toLowerCase(), command));
  if (code === 'commander.unknownOption') {
    const flag = flagIn(message);
    return hintWithoutOption(flag, command) ?? asQuestion(optionOf(flag, command));
  }
  return code === 'commander.excessArguments' ? excessHint(command) : null;
}

/** Explains options of other tools for which kvctl needs none. */
function hintWithoutOption(flag: string, command: Command): string | null {
  switch (`${command.name()} ${flag}`) {
    case 'up -d':
    case 'up --detach':
      return 'leave it out: `up` returns when the cluster is ready';
    case 'bench --plot':
      return 'leave it out: `bench` saves the plot as a PNG and prints its path; --out names the directory';
    case 'put --node':
    case 'del --node':
      return 'leave it out: only the leader takes writes';
    case 'get --prefix': {
      const [first = '', second = ''] = command.args;
      const prefix = first === flag ? second : first;
      return `Did you mean ${suggest(`list ${host.quoteForShell(prefix.startsWith('-') ? 'PREFIX' : prefix)}`, typedName(command))}?`;
    }
    default:
      return null;
  }
}

function typedName({ parent }: Command): string {
  return parent?.getOptionValueSource('name') === 'cli' ? ` -n ${parent.getOptionValue('name')}` : '';
}

function excessHint(command: Command): string | null {
  if (command.name() === 'put') return 'a value with spaces needs quotes around it';
  const [word = '', other] = command.args;
  const isName = other === undefined && /^[a-z][\w-]*$/.test(word) && !/^(?:n\d+|leader|follower.*|all)$/.test(word);
  if (!isName || !['up', 'down', 'status'].includes(command.name())) return null;
  return `to name a cluster, type ${suggest(command.name(), ` -n ${word}`)}`;
}

/** Any text can be a key or a value, so an unknown option of these commands may be one. */
export function dashesHint({ code, message }: CommanderError, command: Command): string | null {
  if (code !== 'commander.unknownOption') return null;
  const flag = flagIn(message);
  const isOfData = ['put', 'get', 'del', 'list'].includes(command.name());
  return isOfData && !flag.startsWith('--') ? afterDashes(flag) : null;
}

function flagIn(message: string): string {
  return /'([^'=]+)/.exec(message)?.[1] ?? '';
}

export function afterDashes(word: string): string {
  return `if ${word} is a key or a value, type -- before the arguments`;
}

/** Returns commander's message without its guesses by spelling that could do harm. */
export function withoutHarmfulSuggestion(message: string, commands: CommandTable): string {
  const names = BY_SPELLING.exec(message)?.[1]?.split(', ') ?? [];
  const harmless = names.filter((name) => name !== DELETES && !commands[name]?.isDestructive);
  return message.replace(BY_SPELLING, harmless.length === 0 ? '' : ` (Did you mean ${harmless.join(' or ')}?)`);
}

function commandFor(word: string, command: Command): string | undefined {
  return command.commands.some((each) => each.name() === word) ? word : OTHER_NAMES.get(word);
}

function optionOf(flag: string, command: Command): string | undefined {
  const meant = OPTIONS.get(`${command.name()} ${flag}`) ?? OPTIONS.get(flag);
  const [name] = meant?.split(/[ ,]/) ?? [];
  const known = [...command.options, ...(command.parent?.options ?? [])];
  return known.some(({ short, long }) => name === short || name === long) ? meant : undefined;
}

function asQuestion(meant: string | undefined): string | null {
  return meant === undefined ? null : `Did you mean ${meant}?`;
}
