/** `kvctl put KEY VALUE`: writes a key. With --from it writes those of a file. */

import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import type { Cluster } from '../../cluster/inspect/cluster-ref.ts';
import { host } from '../../io/host/host.ts';
import { jsonText as compactJson } from '../../lib/deep-json.ts';
import { digitsOf } from '../../lib/exact.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import { count, jsonStart, parseJson, visible } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import { NUMBER_SETTINGS } from '../../store/api/settings.ts';
import { maxBodyBytes } from '../../store/api/value.ts';
import type { Context } from '../context.ts';
import { examples, path, usage } from '../options/parsers.ts';
import { promptForStdin } from '../options/stdin.ts';
import { clusterOf } from '../target.ts';
import type { ReadOptions } from '../write/read-entries.ts';
import { addWriteOptions, describeWrite, timedWrite, type WriteCommandOptions } from '../write/write-one.ts';

interface PutOptions extends WriteCommandOptions, ReadOptions {
  readonly from?: string;
}

export function describe(command: Command): void {
  command
    .usage('[options] <key> <value>')
    .argument('[key]', 'any text of 1 to 1,024 bytes')
    .argument('[value]', 'JSON if it parses as JSON, else a string; - reads stdin, and removes a last line feed')
    .option('--string', 'the value is a string, whatever it looks like')
    .option('--from <file>', 'write the keys of a JSON or CSV file; - reads stdin', path)
    .option('--key-field <name>', 'with --from: the field or column of the key')
    .option('--value-field <name>', 'the field of the value (default with --key-field: the whole record)');
  addWriteOptions(command).addHelpText(
    'after',
    examples(
      'kvctl put greeting hello',
      'kvctl put user:1 \'{"name":"Ada"}\'',
      'kvctl put zip 01234 --string',
      'kvctl put -- options -Xmx2g',
      'kvctl put notes - < notes.txt',
      'kvctl put greeting bye --if-version 1.1',
      'kvctl put --from keys.ndjson --quorum 1',
      'kvctl put --from countries.csv --key-field code --value-field name',
    ),
  );
}

export async function run(context: Context, options: PutOptions, key?: string, value?: string): Promise<void> {
  if (options.from !== undefined) return writeAll(context, options, options.from, key);
  if ((options.keyField ?? options.valueField) !== undefined) throw usage('--key-field and --value-field need --from FILE');
  if (key === undefined) throw usage('expected <key> <value>, got nothing');
  if (value === undefined) {
    const fromStdin = suggest(`put ${key.startsWith('-') ? '-- ' : ''}${host.quoteForShell(key)} -`);
    throw usage(`expected <key> <value>, got ${JSON.stringify(key)}; ${fromStdin} reads the value from stdin`);
  }
  mustBeText('<key>', key);
  mustBeText('<value>', value);
  const isString = options.string ?? false;
  const typed = value === '-' ? null : jsonText(context, value, isString);
  const { quorum, timeout, ifVersion } = options;
  // Another node may lead by the time that the user has typed the value.
  const valueText = typed ?? jsonText(context, await readStdin(context, await clusterOf(context)), isString);
  const answer = await timedWrite(context, key, options, ({ client, node }) =>
    client.put(node.url, key, valueText, { quorum, ifVersion, timeoutMs: timeout }),
  );
  context.out.result({ table: () => `${visible(key)}: written ${describeWrite(answer)}`, json: answer });
}

async function writeAll(context: Context, options: PutOptions, file: string, key: string | undefined): Promise<void> {
  const given = { '<key>': key !== undefined, '--if-version': options.ifVersion !== undefined };
  const strange = Object.entries(given).find(([, isGiven]) => isGiven)?.[0];
  if (strange !== undefined) throw usage(`${strange} cannot be used with --from, which takes keys and values from the file`);
  const { putAll } = await import('../write/write-many.ts');
  const written = await putAll(context, options, file);
  const { keys, elapsed_ms: elapsedMs, first_keys: firstKeys = [] } = written;
  const names = [...firstKeys.map((name) => jsonStart(name, 40)), ...(keys > firstKeys.length ? ['…'] : [])];
  const summary = `${count(keys, 'record')} written in ${formatMs(elapsedMs)}`;
  context.out.result({ table: () => (firstKeys.length === 0 ? summary : `${summary}: ${names.join(', ')}`), json: written });
}

/** The system's arguments are bytes, and Node replaces invalid UTF-8 by U+FFFD. Throws `usage` for such a text. */
function mustBeText(name: string, text: string): void {
  if (!text.includes('\ufffd')) return;
  throw usage(`${name}: expected text in UTF-8, got ${JSON.stringify(text)}, where U+FFFD stands for bytes of another encoding`);
}

/**
 * Returns the value as JSON. Text that is valid JSON is not changed. As in the HTTP API, a number with a point or an exponent is rounded,
 * and an integer that a double cannot hold throws `usage`. If only the notation would change, a remark says how to keep it: 1.10 may be a
 * version and 7e10 a commit, but 1.50 is hardly a text.
 */
export function jsonText({ out }: Pick<Context, 'out'>, text: string, isString: boolean): string {
  if (isString) return JSON.stringify(text);
  if (text.startsWith('@') && existsSync(text.slice(1)))
    out.note(
      `the text ${text} is stored, not the file; \`${host.withInputFile(commandLine('put KEY -'), text.slice(1))}\` stores what is in it`,
    );
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    if (/^(?:\{.*\}|\[.*\])$/s.test(text))
      out.note('the value is not JSON, so it is stored as a string; the shell may have removed quotes');
    return JSON.stringify(text);
  }
  const number = text.trim();
  if (typeof value !== 'number') return text;
  if (digitsOf(number) === digitsOf(`${value}`)) {
    if (number !== `${value}`) out.note(`${number} is stored as the number ${value}; --string keeps it as it was typed`);
    return text;
  }
  if (Number.isFinite(value) && !/^-?\d+$/.test(number)) {
    out.warn(`${number} is stored as the nearest double, ${value}; --string keeps it as it was typed`);
    return text;
  }
  throw usage(
    `expected a number that a double can hold, got ${number}, which would become ${value}: ` +
      `write '"${number}"', or add --string, to keep it as a text`,
  );
}

/** Removes one line feed at the end, as a shell does for `$(…)`. */
async function readStdin({ stdin, out }: Context, cluster: Cluster): Promise<string> {
  promptForStdin({ stdin, out }, 'the value');
  const { readStream, textOf, tooLarge } = await import('../../io/incoming.ts');
  const what = 'the value from stdin';
  const maxBytes = maxBytesOf(cluster);
  const bytes = await readStream(stdin, what, maxBytes, { besides: maxBodyBytes(maxBytes) - maxBytes });
  const text = textOf(bytes, what).replace(/\r?\n$/, '');
  if (text === '') out.warn('stdin was empty, so the value is the empty string');
  // UTF-16 takes up to twice as much, with a byte order mark and a line feed. A longer input fits only if it is JSON with escapes or white
  // space. The node checks the rest.
  const isLong = bytes.length > 2 * maxBytes + 8;
  if (isLong && Buffer.byteLength(compactJson(parseJson(text) ?? text)) > maxBytes) throw tooLarge(what, maxBytes);
  return text;
}

/** A cluster elsewhere may be set to the most that there is. */
function maxBytesOf(cluster: Cluster): number {
  const { default: usual, max } = NUMBER_SETTINGS.MAX_VALUE_BYTES;
  return cluster.target === 'remote' ? max : Number(cluster.spec.settings['MAX_VALUE_BYTES'] ?? usual);
}
