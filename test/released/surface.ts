/**
 * Lists what programs and files may use of kvctl: verbs with their arguments, options and choices, the members of every answer and document, errors
 * with their codes, and the fields of a scenario. `testdata/surface.txt` has the list of 508242e, which includes those of the earlier releases.
 *
 *   node test/released/surface.ts > test/released/testdata/surface.txt
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { z } from 'zod';
import { packageRoot } from '#entry';
import { trialSchema } from '../../src/bench/analysis/durability.ts';
import { runSchema } from '../../src/bench/analysis/schemas/result-schema.ts';
import { createProgram } from '../../src/cli/program.ts';
import { SETTINGS } from '../../src/cluster/spec/spec.ts';
import { COMMANDS } from '../../src/commands.ts';
import { API_ERRORS, CLI_ERRORS } from '../../src/lib/errors.ts';
import * as api from '../../src/store/api/api.ts';
import { NUMBER_SETTINGS } from '../../src/store/api/settings.ts';
import { sampleSchema } from '../../src/store/client/sample.ts';

/** The part of a JSON schema that is compared. */
interface Schema {
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, Schema>>;
  readonly definitions?: Readonly<Record<string, Schema>>;
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema | boolean;
  readonly prefixItems?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

export async function surface(): Promise<string[]> {
  // The released list has the names that the schemas had then.
  const responses = Object.entries(api).map(([name, schema]) => [name.replace(/Response$/, 'Answer'), schema]);
  const documents = Object.entries({ ...Object.fromEntries(responses), runSchema, sampleSchema, trialSchema }).flatMap(([name, value]) =>
    value instanceof z.core.$ZodType ? linesOf(name, z.toJSONSchema(value, { unrepresentable: 'any', io: 'input' }) as Schema) : [],
  );
  const scenario = JSON.parse(readFileSync(join(packageRoot, 'scenarios', 'scenario.schema.json'), 'utf8')) as Schema;
  const lines = [
    ...(await verbLines()),
    ...documents,
    ...linesOf('scenario', scenario),
    ...Object.entries(API_ERRORS).map(
      ([code, { status, definite }]) => `error ${code}: ${status}, ${definite ? 'definite' : 'indefinite'}`,
    ),
    ...Object.entries(CLI_ERRORS).map(([code, { exitCode }]) => `exit code of ${code}: ${exitCode}`),
    ...[...SETTINGS, ...Object.keys(NUMBER_SETTINGS)].map((name) => `setting ${name}`),
  ];
  return [...new Set(lines)].sort();
}

async function verbLines(): Promise<string[]> {
  const verbs = Object.entries(COMMANDS).map(async ([name, verb]) => {
    const command = new Command(name);
    (await verb.load()).describe(command);
    return commandLines(`kvctl ${name}`, command);
  });
  return [...commandLines('kvctl', createProgram(COMMANDS)), ...(await Promise.all(verbs)).flat()];
}

function commandLines(name: string, command: Command): string[] {
  return [
    name,
    ...command.registeredArguments.map((argument) => `${name} <${argument.name()}>${argument.variadic ? ' …' : ''}`),
    ...command.options.flatMap(({ short, long, argChoices }) => [
      ...[short, long].flatMap((flag) => (flag ? [`${name} ${flag}`] : [])),
      ...(argChoices ?? []).map((choice) => `${name} ${long} ${choice}`),
    ]),
  ];
}

/** Returns a line for each place in the documents that the schema describes, with the types and the values that may stand there. */
function linesOf(name: string, root: Schema): string[] {
  const lines = new Set<string>();
  const visit = (path: string, schema: Schema | boolean | undefined, above: readonly Schema[]): void => {
    if (typeof schema !== 'object' || above.includes(schema)) return;
    const within = [...above, schema];
    const [, , definition = ''] = schema.$ref?.split('/') ?? [];
    visit(path, { ...root.$defs, ...root.definitions }[definition], within);
    for (const type of [schema.type ?? []].flat()) lines.add(`${path}: ${type}`);
    for (const value of schema.enum ?? ('const' in schema ? [schema.const] : [])) lines.add(`${path}: ${JSON.stringify(value)}`);
    for (const [member, inner] of Object.entries(schema.properties ?? {})) visit(`${path}.${member}`, inner, within);
    visit(`${path}.*`, schema.additionalProperties, within);
    visit(`${path}[]`, schema.items, within);
    for (const inner of [schema.prefixItems, schema.anyOf, schema.oneOf, schema.allOf].flatMap((parts) => parts ?? []))
      visit(path, inner, within);
  };
  visit(name, root, []);
  return [...lines];
}

if (process.argv[1] === fileURLToPath(import.meta.url)) process.stdout.write(`${(await surface()).join('\n')}\n`);
