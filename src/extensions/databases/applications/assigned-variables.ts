/**
 * Finds the variables that a command certainly sets for all of its programs. It accepts only a few plain forms, because `exec` does not
 * refuse a variable that counts as assigned.
 */
import { basename } from 'node:path';

/** Why an assignment may not hold for every program of the command. */
export type AssignmentFlaw =
  'after_program' | 'after_cd' | 'for_one_program' | 'not_exported' | 'expanded_before' | 'other_syntax' | 'only_argument';

export interface Assignment {
  readonly name: string;
  /** Null if the assignment counts. */
  readonly flaw: AssignmentFlaw | null;
  readonly isEmpty: boolean;
}

interface ShellCommand {
  readonly words: readonly string[];
  /** True if `&&` precedes the command, so that it runs only after the success of the previous one. */
  readonly isChained: boolean;
}

const ASSIGNMENT = /^([A-Za-z_]\w*)=/;
const EMPTY_ASSIGNMENT = /^\w+=(?:''|"")?$/;
const SHELLS = ['sh', 'bash', 'dash', 'zsh', 'ksh'];
/** The options of a shell that take the next argument as their value, as in `-euo pipefail`. */
const OPTION_WITH_VALUE = /^(?:[-+](?=[a-zA-Z]{0,20}[oO])[a-zA-Z]+|--rcfile|--init-file)$/;

/** A comment, or a word that may have quotes, variables and `2>&1`, but runs no command. Any other character is a token of its own. */
const TOKEN = /#.*|(?:'[^']*'|"(?:[^"`(\\]|(?<!\$)\()*"|[<>]&|[^\s'"`\\;&|()])+|&&|\|\||[^ \t]/g;
const SEPARATORS = [';', '&&', '\n'];
/** The tokens that may begin another command in a way that this file does not follow. */
const OTHER_SYNTAX = /^(?:['"`\\&|()]|\|\|)$/;
/** The tokens after which a command may run although a chain of `&&` has failed. A lone quote may hide such a token. */
const LEAVES_CHAIN = /^(?:['"`\\&]|\|\|)$/;

/** Returns the last assignment of each name in the text of a command. */
export function assignmentsOf(command: readonly string[]): ReadonlyMap<string, Assignment> {
  const assignments = inCommand(command);
  // An assignment that counts wins over a further one that does not.
  return new Map([...assignments, ...assignments.filter(({ flaw }) => flaw === null)].map((each) => [each.name, each]));
}

function inCommand([program = '', ...args]: readonly string[]): Assignment[] {
  const name = basename(program);
  if (name === 'make') return assignmentsIn(args, null);
  if (name === 'env') {
    const leading = leadingAssignments(args);
    return [...leading, ...inCommand(args.slice(leading.length))];
  }
  const script = SHELLS.includes(name) ? scriptOf(args) : undefined;
  return script === undefined ? mentioned(args, 'only_argument') : inScript(splitCommands(script));
}

/** Returns the first argument after the options of a shell, if `-c` is among them. */
function scriptOf(args: readonly string[]): string | undefined {
  let hasScript = false;
  for (const [index, word] of args.entries()) {
    if (OPTION_WITH_VALUE.test(args[index - 1] ?? '')) continue;
    if (!/^[-+]/.test(word)) return hasScript ? word : undefined;
    hasScript ||= /^-[a-zA-Z]{0,20}c/.test(word);
  }
  return undefined;
}

/**
 * Accepts the `export` commands with which a script begins, also after `set` and `cd`, and the assignments before its only other command.
 *
 * In `cd app && export URL=…; npm test`, the tests run without the export if `cd` fails, even under `set -e`. So an export in the chain of
 * a `cd` counts only if the rest of the script is in that chain, too.
 */
function inScript(commands: readonly ShellCommand[]): Assignment[] {
  const assignments: Assignment[] = [];
  let dependsOnCd = false;
  for (const [index, { words, isChained }] of commands.entries()) {
    const later = commands.slice(index + 1);
    const laterWords = later.flatMap((each) => each.words);
    dependsOnCd &&= isChained;
    if (words.some((word) => OTHER_SYNTAX.test(word)) && !isCdOrExit(words))
      return [...assignments, ...mentioned([...words, ...laterWords], 'other_syntax')];
    if (words[0] === 'cd') dependsOnCd = true;
    else if (words[0] === 'export') {
      const canBeSkipped = dependsOnCd && (later.some((each) => !each.isChained) || laterWords.some((word) => LEAVES_CHAIN.test(word)));
      assignments.push(...assignmentsIn(words, canBeSkipped ? 'after_cd' : null));
    } else if (words.every((word) => ASSIGNMENT.test(word))) assignments.push(...mentioned(words, 'not_exported'));
    else if (words[0] !== 'set') {
      const own = later.length === 0 ? forCommand(words) : mentioned(words, 'for_one_program');
      return [...assignments, ...own, ...mentioned(laterWords, 'after_program')];
    }
  }
  return assignments;
}

/** Returns true for `cd app || exit 1`. */
function isCdOrExit(words: readonly string[]): boolean {
  const syntax = words.filter((word) => OTHER_SYNTAX.test(word));
  return words[0] === 'cd' && syntax.join() === '||' && words[words.indexOf('||') + 1] === 'exit';
}

/** In `URL="$DATABASE_URL" psql "$URL"`, the shell inserts the earlier value of `URL`. */
function forCommand(words: readonly string[]): Assignment[] {
  const leading = leadingAssignments(words);
  const command = words.slice(leading.length);
  const inserted = Array.from(command.join(' ').matchAll(/\$\{?(\w+)/g), ([, name]) => name);
  return [...leading, ...inCommand(command)].map((each) => (inserted.includes(each.name) ? { ...each, flaw: 'expanded_before' } : each));
}

function splitCommands(script: string): ShellCommand[] {
  const commands: ShellCommand[] = [];
  let words: string[] = [];
  let isChained = false;
  for (const [token] of `${script.replaceAll('\\\n', '')}\n`.matchAll(TOKEN)) {
    if (token.startsWith('#')) continue;
    if (!SEPARATORS.includes(token)) words.push(token);
    else if (words.length > 0) {
      commands.push({ words, isChained });
      [words, isChained] = [[], token === '&&'];
    }
  }
  return commands;
}

/** Returns everything in the words that looks like an assignment. */
function mentioned(words: readonly string[], flaw: AssignmentFlaw): Assignment[] {
  return words.flatMap((word) => assignmentsIn(word.split(/[\s;&|('"]/), flaw));
}

function leadingAssignments(words: readonly string[]): Assignment[] {
  const end = words.findIndex((word) => !ASSIGNMENT.test(word));
  return assignmentsIn(end === -1 ? words : words.slice(0, end), null);
}

function assignmentsIn(words: readonly string[], flaw: AssignmentFlaw | null): Assignment[] {
  return words.flatMap((word) => {
    const [, name] = ASSIGNMENT.exec(word) ?? [];
    return name === undefined ? [] : [{ name, flaw, isEmpty: EMPTY_ASSIGNMENT.test(word) }];
  });
}
