/**
 * Lists the names that the manual shows, each with its place, such as `kvctl bench --quorums` or `scenario.steps[].load.rate`. Run as a program, it
 * prints the list that names.txt keeps for a release.
 *
 * Commands, routes and the fields of a scenario come from the definitions from which their pages are generated. The other fields, and the
 * columns, files and variables, have no common definition. Such a name counts while the manual shows it and the code contains it.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Command } from 'commander';
import { packageRoot } from '#entry';
import { createProgram } from '../../src/cli/program.ts';
import { COMMANDS } from '../../src/commands.ts';

/** The part of a JSON schema that has names. */
interface Schema {
  readonly $ref?: string;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema | boolean;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

interface OpenApi {
  readonly paths: Readonly<Record<string, Readonly<Record<string, { readonly parameters?: readonly { readonly name: string }[] }>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');
/** docs/upgrading.md shows names that are gone, so it does not count. */
const readAll = (...patterns: string[]): string =>
  globSync(patterns, { cwd: packageRoot, exclude: ['docs/upgrading.md'] })
    .map(read)
    .join('\n');

export async function manualNames(): Promise<string[]> {
  const scenario: Schema = JSON.parse(read('scenarios/scenario.schema.json'));
  const names = [...(await commandNames()), ...apiNames(), ...fieldNames('scenario', scenario, scenario), ...otherNames()];
  return [...new Set(names)].sort();
}

async function commandNames(): Promise<string[]> {
  const verbs = Object.entries(COMMANDS).map(async ([name, verb]) => {
    const command = new Command(name);
    (await verb.load()).describe(command);
    return optionNames(`kvctl ${name}`, command);
  });
  return [...optionNames('kvctl', createProgram(COMMANDS)), ...(await Promise.all(verbs)).flat()];
}

function optionNames(place: string, command: Command): string[] {
  const options = command.options
    .filter(({ hidden }) => !hidden)
    .flatMap(({ short, long, argChoices = [] }) => [short, long, ...argChoices.map((choice) => `${long} ${choice}`)]);
  return [place, ...options.filter((option) => option !== undefined).map((option) => `${place} ${option}`)];
}

function apiNames(): string[] {
  const api: OpenApi = JSON.parse(read('docs/openapi.json'));
  const routes = Object.entries(api.paths).flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, { parameters = [] }]) => {
      const route = `${method.toUpperCase()} ${path}`;
      return [route, ...parameters.map(({ name }) => `${route} ${name}`)];
    }),
  );
  return [...routes, ...Object.entries(api.components.schemas).flatMap(([name, schema]) => fieldNames(`http ${name}`, schema, api))];
}

/** Returns the path of each field that the schema describes, and each value of a field that has a list of them. */
function fieldNames(place: string, schema: Schema | boolean | undefined, document: object, above: readonly Schema[] = []): string[] {
  if (typeof schema !== 'object' || above.includes(schema)) return [];
  const within = (path: string, inner: Schema | boolean | undefined): string[] => fieldNames(path, inner, document, [...above, schema]);
  const referred = schema.$ref?.split('/').slice(1).reduce<object>(Reflect.get, document);
  return [
    ...(schema.enum ?? []).map((value) => `${place} ${value}`),
    ...Object.entries(schema.properties ?? {}).flatMap(([field, inner]) => [`${place}.${field}`, ...within(`${place}.${field}`, inner)]),
    ...within(`${place}.*`, schema.additionalProperties),
    ...within(`${place}[]`, schema.items),
    ...[referred, ...(schema.anyOf ?? []), ...(schema.oneOf ?? []), ...(schema.allOf ?? [])].flatMap((inner) => within(place, inner)),
  ];
}

/** A name of several words, as in `follower_acks`, `WRITE_QUORUM` or `timeoutMs`, or that of a file. Single words also occur in any prose. */
const DISTINCT_NAME = /^(?:\w{1,60}_\w{1,60}|[a-z]{1,30}[A-Z]\w{1,60}|[\w-]{1,60}\.(?:csv|html|json|md|ndjson|png|sqlite|svg|yaml))$/;
const COMMENT = /^\s*(?:\/\/|\/?\*).*$/gm;

function otherNames(): string[] {
  const manual = readAll('README.md', 'docs/*.md');
  const code = readAll('src/**/*.ts', 'docker-compose.yml').replace(COMMENT, '');
  const words = new Set([...code.split(/\W/), ...code.split(/[^\w-]/)]);
  const spans = [...manual.matchAll(/`([^`\n]+)`/g)].flatMap(([, span = '']) =>
    span.split(/[^\w.-]/).flatMap((part) => [part, ...part.split('.')]),
  );
  const firstCells = [...manual.matchAll(/^\| ([^|]+) \|/gm)].flatMap(([, cell = '']) => cell.match(/(?<=`)[a-z]\w*(?=`)/gi) ?? []);
  return [...spans.filter((name) => DISTINCT_NAME.test(name)), ...firstCells]
    .filter((name) => words.has(name.replace(/\..*/, '')))
    .map((name) => `name ${name}`);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) process.stdout.write(`${(await manualNames()).join('\n')}\n`);
