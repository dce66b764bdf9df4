/**
 * Finds the variables that a command certainly sets for all of its programs. It accepts only a few plain forms, because `exec` does not
 * refuse a variable that it returns.
 */
import { basename } from 'node:path';

const ASSIGNMENT = /^([A-Za-z_]\w*)=/;
const SHELLS = ['sh', 'bash', 'dash', 'zsh', 'ksh'];

/** A word of a shell that may have quotes and variables, but runs no command. Any other character is a token of its own. */
const TOKEN = /(?:'[^']*'|"[^"`(\\]*"|[^\s'"`\\;&|()])+|&&|[^ \t]/g;
const SEPARATORS = [';', '&&', '\n'];
/** The tokens that may begin another command in a way that this file does not follow. */
const OTHER_SYNTAX = /^['"`\\&|()]$/;

export function assignedVariables([program = '', ...args]: readonly string[]): string[] {
  const name = basename(program);
  if (name === 'make') return args.flatMap(assignedName);
  if (name === 'env') {
    const names = leadingAssignments(args);
    return [...names, ...assignedVariables(args.slice(names.length))];
  }
  const [flags = '', script = ''] = args;
  return SHELLS.includes(name) && /^-[eux]*c$/.test(flags) ? assignedInScript(script) : [];
}

/** Accepts the `export` commands with which a script begins, also after `set -e`, and the assignments before its only other command. */
function assignedInScript(script: string): string[] {
  const commands = splitCommands(script);
  const names: string[] = [];
  for (const [index, words] of commands.entries()) {
    if (words.some((word) => OTHER_SYNTAX.test(word))) break;
    if (words[0] === 'set') continue;
    if (words[0] === 'export') {
      names.push(...words.flatMap(assignedName));
      continue;
    }
    if (index === commands.length - 1) names.push(...assignedForCommand(words));
    break;
  }
  return names;
}

/** In `URL="$DATABASE_URL" psql "$URL"`, the shell inserts the earlier value of `URL`. */
function assignedForCommand(words: readonly string[]): string[] {
  const names = leadingAssignments(words);
  const command = words.slice(names.length);
  const inserted = Array.from(command.join(' ').matchAll(/\$\{?(\w+)/g), ([, name]) => name);
  return [...names, ...assignedVariables(command)].filter((name) => !inserted.includes(name));
}

function splitCommands(script: string): string[][] {
  const commands: string[][] = [[]];
  for (const [token] of script.replaceAll('\\\n', '').matchAll(TOKEN)) {
    if (SEPARATORS.includes(token)) commands.push([]);
    else commands.at(-1)?.push(token);
  }
  return commands.filter((words) => words.length > 0);
}

function leadingAssignments(words: readonly string[]): string[] {
  const end = words.findIndex((word) => !ASSIGNMENT.test(word));
  return (end === -1 ? words : words.slice(0, end)).flatMap(assignedName);
}

function assignedName(word: string): string[] {
  return ASSIGNMENT.exec(word)?.slice(1) ?? [];
}
