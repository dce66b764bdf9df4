/** `--keep-variable`, with which `exec` and `env` accept a variable that is meant for another server than the cluster. */
import type { Option } from 'commander';
import { parsedBy, repeatable, usage } from '../../../cli/options/parsers.ts';
import { fail, ok } from '../../../lib/result.ts';
import type { ConnectionVariables } from './connection-variables.ts';

export interface KeepOptions {
  readonly keepVariable: readonly string[];
}

export function keepVariableOption(): Option {
  const name = parsedBy((text) => (/^[A-Za-z_]\w*$/.test(text) ? ok(text) : fail('expected the name of one variable, such as QUEUE_URL')));
  return repeatable('--keep-variable <name>', 'accept a variable that is meant for another server (repeatable)', name);
}

/** Throws `usage` if kvctl replaces one of the kept variables. */
export function requireKeepable(kept: readonly string[], variables: ConnectionVariables): void {
  const name = kept.find((each) => Object.hasOwn(variables, each));
  if (name !== undefined) throw usage(`--keep-variable: kvctl sets ${name} itself, so give the variable of the other server another name`);
}
