/**
 * What a shell offers at the Tab key. The scripts of commands/completion.ts run `kvctl __complete WORD…` to get it.
 *
 * The offers follow from what each command declares. The placeholder of an option or argument says what its values are: `<node>`, `<nodes>`,
 * `<cluster>`, `<scenario>`, `<run>`, `<dir>` or `<file>`.
 */
import type { Argument, Command, Option } from 'commander';
import { listNames, loadState } from '../cluster/state/state-file.ts';
import type { CommandTable } from './command.ts';
import { createProgram } from './program.ts';

export interface Completion {
  readonly text: string;
  readonly description: string;
}

/** Returns the offers for the last of the words after `kvctl`, which may be empty. */
export async function completionsFor(words: readonly string[], commands: CommandTable): Promise<Completion[]> {
  const { before, current, prefix } = split(words);
  const offers = await offersAfter(before, current, commands);
  return offers.filter(({ text }) => text === FILES || text.startsWith(current)).map((offer) => ({ ...offer, text: prefix + offer.text }));
}

/** Returns what may follow the words `before`, also what does not begin with `current`. */
async function offersAfter(before: readonly string[], current: string, commands: CommandTable): Promise<readonly Completion[]> {
  const program = createProgram(commands);
  const name = operands(before, program.options)[0];
  const command = name === undefined ? program : await commandOf(program, name, commands);
  if (command === null) return [];

  const options = command === program ? program.options : [...command.options, ...program.options];
  if (!before.includes('--')) {
    const awaiting = options.find((option) => isNamed(option, before.at(-1)) && takesValue(option));
    if (awaiting !== undefined) return valuesOf(awaiting, current, before);
    if (current.startsWith('-')) return optionNames(options);
  }
  if (command === program) return commandNames(commands);
  const argument = argumentAt(command, operands(before, options).length - 1);
  return argument === undefined ? [] : valuesOf(argument, current, before);
}

function argumentAt({ registeredArguments: all }: Command, position: number): Argument | undefined {
  return all[position] ?? all.findLast(({ variadic }) => variadic);
}

/** Tells the script to let the shell complete file names. */
const FILES = ':files';

/** Separates `--node=n` into two words. bash has done so already, passes `=` as a word of its own, and must not get it again. */
function split(words: readonly string[]) {
  const apart = words.flatMap((word, index) => {
    if (word === '=') return index === words.length - 1 ? [''] : [];
    const [, name, value] = /^(--[^=]+)=(.*)$/s.exec(word) ?? [];
    return name === undefined || value === undefined ? [word] : [name, value];
  });
  return { before: apart.slice(0, -1), current: apart.at(-1) ?? '', prefix: /^--[^=]+=/.exec(words.at(-1) ?? '')?.[0] ?? '' };
}

/** Returns the command's command with its options, or null if there is no such command. */
async function commandOf(program: Command, name: string, commands: CommandTable): Promise<Command | null> {
  const command = program.commands.find((candidate) => candidate.name() === name);
  if (command === undefined) return null;
  (await commands[name]!.load()).describe(command);
  return command;
}

/** Returns the words that are neither options nor their values: the command and its arguments. */
function operands(words: readonly string[], options: readonly Option[]): string[] {
  const found: string[] = [];
  for (let index = 0; index < words.length; index += 1) {
    const word = words[index]!;
    if (word === '--') return [...found, ...words.slice(index + 1)];
    if (!word.startsWith('-') || word === '-') found.push(word);
    else if (options.some((option) => isNamed(option, word) && takesValue(option))) index += 1;
  }
  return found;
}

function isNamed(option: Option, word: string | undefined): boolean {
  return word !== undefined && (option.long === word || option.short === word);
}

function takesValue(option: Option): boolean {
  return option.required || option.optional;
}

async function valuesOf(of: Option | Argument, current: string, before: readonly string[]): Promise<Completion[]> {
  if (of.argChoices !== undefined) return of.argChoices.map((text) => ({ text, description: '' }));
  const placeholder = 'flags' in of ? /[<[]([^<>[\]]+)[>\]]/.exec(of.flags)?.[1] : of.name();
  switch (placeholder) {
    case 'node':
      return nodeNames(before);
    case 'nodes': {
      const list = current.slice(0, current.lastIndexOf(',') + 1);
      return (await nodeNames(before)).map((node) => ({ ...node, text: list + node.text }));
    }
    case 'id=url':
      return (await nodes(before)).map(({ id, url }) => ({ text: `${id}=`, description: url }));
    case 'cluster':
      return orNone(() => listNames().map((text) => ({ text, description: 'cluster' })));
    case 'scenario': {
      const { scenarioNames } = await import('../bench/scenario/files.ts');
      const names = orNone(() => scenarioNames().map((text) => ({ text, description: 'scenario' })));
      return names.some(({ text }) => text.startsWith(current)) ? names : [{ text: FILES, description: '' }];
    }
    case 'run':
    case 'a':
    case 'b': {
      // Only `report` and `compare` have these arguments.
      const { RUNS } = await import('../bench/run-folder/reader.ts');
      const { listResults } = await import('../bench/run-folder/listing.ts');
      const { results } = await listResults(RUNS).catch(() => ({ results: [] }));
      const named = results.map(({ run, command, ending }) => ({ text: run, description: command ?? ending }));
      const names = named.length === 0 ? [] : [{ text: 'latest', description: 'the newest run' }, ...named];
      return names.some(({ text }) => text.startsWith(current)) ? names : [{ text: FILES, description: '' }];
    }
    case 'dir':
    case 'file':
      return [{ text: FILES, description: '' }];
    default:
      return [];
  }
}

async function nodeNames(before: readonly string[]): Promise<Completion[]> {
  const found = await nodes(before);
  if (found.length === 0) return [];
  const groups = { leader: 'who leads now', followers: 'all that do not lead', all: 'every node' };
  return [
    ...found.map(({ id, url }) => ({ text: id, description: url })),
    ...Object.entries(groups).map(([text, description]) => ({ text, description })),
  ];
}

/** Returns the nodes of the cluster that the options before the cursor select. A cluster elsewhere is asked for them. */
async function nodes(before: readonly string[]): Promise<readonly { readonly id: string; readonly url: string }[]> {
  const name = valueAfter(before, ['-n', '--name']);
  const leader = valueAfter(before, ['--leader']) ?? (name === null ? process.env['KVCTL_LEADER'] || null : null);
  try {
    if (leader === null) return loadState(name ?? (process.env['KVCTL_NAME'] || 'default')).nodes;
    const { discoverCluster } = await import('../cluster/inspect/cluster-ref.ts');
    return (await discoverCluster({ url: leader, token: null, nodeUrls: new Map() })).nodes;
  } catch {
    return [];
  }
}

function commandNames(commands: CommandTable): Completion[] {
  return Object.entries(commands).map(([text, { summary }]) => ({ text, description: summary }));
}

function optionNames(options: readonly Option[]): Completion[] {
  return options.filter(({ hidden, long }) => !hidden && long !== undefined).map(({ long, description }) => ({ text: long!, description }));
}

function valueAfter(words: readonly string[], names: readonly string[]): string | null {
  const at = words.findLastIndex((word) => names.includes(word));
  return at === -1 ? null : (words[at + 1] ?? null);
}

/** Returns no offers if an error occurs, because an error message would disturb the line that is being typed. */
function orNone(names: () => Completion[]): Completion[] {
  try {
    return names();
  } catch {
    return [];
  }
}
