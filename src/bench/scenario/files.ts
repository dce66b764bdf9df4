/** Reads scenario files, which come with kvctl or belong to the user. loader.ts parses their text. */
import { readdirSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { packageRoot } from '#entry';
import { host } from '../../io/host/host.ts';
import { readFileWithin, textOf } from '../../io/incoming.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import { type LoadedScenario, loadScenario } from './loader.ts';

const DIRECTORY = 'scenarios';
/**
 * The largest file that is read. The YAML parser has a lower limit, so a file between the two limits gets the parser's error, which names
 * the real limit.
 */
const MAX_BYTES = 2 ** 20;
/** The JSON schema with which editors complete and check scenario files. */
export const SCENARIO_SCHEMA = join(packageRoot, DIRECTORY, 'scenario.schema.json');
const ENDING = /\.ya?ml$/;
/** An argument with one of these endings is a path, and not the name of a scenario. JSON is valid YAML, so it is accepted, too. */
const ENDING_OF_A_PATH = /\.(ya?ml|json)$/i;

export interface ScenarioFile extends LoadedScenario {
  readonly file: string;
}

/** Returns the names of the scenarios that come with kvctl, sorted. */
export function scenarioNames(): string[] {
  return readdirSync(join(packageRoot, DIRECTORY))
    .filter((file) => ENDING.test(file))
    .map((file) => file.replace(ENDING, ''))
    .sort();
}

/**
 * Reads a scenario of kvctl by its name, or a file by its path. Text with a separator or an ending like .yaml is a path. Throws
 * `invalid_scenario` with one line per mistake, `usage` for an unknown name, and `io` for a file that cannot be read.
 * @param overrides values of `--set`
 */
export async function readScenario(nameOrPath: string, overrides: readonly string[] = [], signal?: AbortSignal): Promise<ScenarioFile> {
  const names = scenarioNames();
  const isFile = !names.includes(nameOrPath) && existsAsFile(nameOrPath);
  const isPath = nameOrPath.includes(sep) || nameOrPath.includes('/') || ENDING_OF_A_PATH.test(nameOrPath) || isFile;
  if (!isPath && !names.includes(nameOrPath)) throw unknownScenarioError(nameOrPath, names);
  const file = isPath ? nameOrPath : join(packageRoot, DIRECTORY, `${nameOrPath}.yaml`);
  const loaded = loadScenario(await readText(file, signal), overrides);
  if (!loaded.ok) throw new KvctlError('invalid_scenario', inFile(file, loaded.message), { file });
  return { file, ...loaded.value };
}

function unknownScenarioError(typed: string, names: readonly string[]): KvctlError {
  const userFile = ['yaml', 'yml', 'json'].map((ending) => `${typed}.${ending}`).find(existsAsFile);
  if (userFile !== undefined) {
    const command = suggest(`run ${host.quoteForShell(userFile)}`);
    return new KvctlError('usage', `no scenario is named ${JSON.stringify(typed)}: to run your file, type ${command}`);
  }
  const meant = similarNames(typed, names);
  const guess = meant.length === 0 ? '' : `. Did you mean ${list(meant, 'or')}?`;
  return new KvctlError(
    'usage',
    `expected a scenario among ${names.join(', ')}, ` +
      `or the path of a file, got ${JSON.stringify(typed)}; ${suggest('scenarios')} says what they show${guess}`,
  );
}

function existsAsFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

/**
 * Returns the names that differ from the typed one only in case and punctuation. If there are none, returns the names that begin with the
 * typed text, or have one letter more or less.
 */
function similarNames(typed: string, names: readonly string[]): string[] {
  const lettersOf = (text: string) => text.toLowerCase().replace(/[^a-z0-9]/g, '');
  const word = lettersOf(typed);
  const same = names.filter((name) => lettersOf(name) === word);
  if (same.length > 0 || word.length < 3) return same;
  const lacksOneLetter = (short: string, long: string) => [...long].some((_, at) => long.slice(0, at) + long.slice(at + 1) === short);
  return names.filter((name) => {
    const letters = lettersOf(name);
    return letters.startsWith(word) || lacksOneLetter(word, letters) || lacksOneLetter(letters, word);
  });
}

/** Puts the name of the file before each line, as compilers do, except before mistakes of `--set`. */
export function inFile(file: string, message: string): string {
  return message
    .split('\n')
    .map((line) => (line.startsWith('--set: ') ? line : `${file}: ${line}`))
    .join('\n');
}

async function readText(file: string, signal?: AbortSignal): Promise<string> {
  const alternative = `${suggest('scenarios')} lists those that come with kvctl`;
  try {
    return textOf(await readFileWithin(file, MAX_BYTES, `a scenario file at ${file}`, { alternative, signal }), file);
  } catch (error) {
    if (error instanceof KvctlError && error.code === 'usage') throw new KvctlError('invalid_scenario', error.message, { file }, error);
    throw error;
  }
}
