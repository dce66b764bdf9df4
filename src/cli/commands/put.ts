/** `kvctl put KEY VALUE`: writes a key. With --from it writes those of a file. */

import { existsSync } from 'node:fs';
import { type Command, InvalidArgumentError } from 'commander';
import type { Cluster } from '../../cluster/inspect/cluster-ref.ts';
import { host } from '../../io/host/host.ts';
import { jsonText as compactJson } from '../../lib/deep-json.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import { count, jsonStart, parseJson, visible } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import { maxBodyBytes } from '../../store/api/value.ts';
import type { Context } from '../context.ts';
import { encoding, examples, path, usage } from '../options/parsers.ts';
import { promptForStdin } from '../options/stdin.ts';
import { clusterOf } from '../target.ts';
import { maxValueBytesOf } from '../write/max-value-bytes.ts';
import type { ReadOptions } from '../write/read-entries.ts';
import { typedValueText } from '../write/typed-value.ts';
import { addWriteOptions, describeWrite, timedWrite, type WriteCommandOptions } from '../write/write-one.ts';

interface PutOptions extends WriteCommandOptions, ReadOptions {
  readonly from?: string;
}

export function describe(command: Command): void {
  command
    .usage('[options] <key> <value>')
    .argument('[key]', 'any text of 1 to 1,024 bytes')
    .argument('[value]', 'JSON or a string: 3.1 is a number, and 3.10 a string; - reads stdin, and removes a last line feed')
    .option('--string', 'the value is a string, whatever it looks like')
    .option('--from <file>', 'write the keys of a JSON or CSV file; - reads stdin', onlyFile)
    .option('--encoding <name>', 'with --from: the encoding of the file, for example windows-1252 (default: UTF-8)', encoding)
    .option('--key-field <name>', 'with --from: the field or column of the key')
    .option('--value-field <name>', 'the field of the value (default with --key-field: the whole record)');
  addWriteOptions(command).addHelpText(
    'after',
    examples(
      'kvctl put greeting hello',
      'kvctl put user:1 \'{"name":"Ada"}\'',
      'kvctl put zip 10115 --string',
      'kvctl put -- options -Xmx2g',
      'kvctl put notes - < notes.txt',
      'kvctl put greeting bye --if-version 1.1',
      'kvctl put --from keys.ndjson --quorum 1',
      'kvctl put --from countries.csv --key-field code --value-field name',
    ),
  );
}

function onlyFile(text: string, earlier: string | undefined): string {
  if (earlier !== undefined) throw new InvalidArgumentError('expected one file, got a second one: run `put` once for each file');
  return path(text);
}

export async function run(context: Context, options: PutOptions, key?: string, value?: string): Promise<void> {
  if (options.from !== undefined) return writeAll(context, options, options.from, key);
  if ((options.keyField ?? options.valueField) !== undefined) throw usage('--key-field and --value-field need --from FILE');
  if (options.encoding !== undefined) throw usage('--encoding needs --from FILE');
  if (key === undefined) throw usage('expected <key> <value>, got nothing');
  if (value === undefined) throw usage(`expected <key> <value>, got ${JSON.stringify(key)}; ${missingValueAdvice(key)}`);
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

function missingValueAdvice(word: string): string {
  const [, key = word, value] = /^([^=]+)=(.+)$/s.exec(word) ?? [];
  const start = `put ${key.startsWith('-') || value?.startsWith('-') ? '-- ' : ''}${host.quoteForShell(key)}`;
  if (value === undefined) return `${suggest(`${start} -`)} reads the value from stdin`;
  return `separate them with a space: ${suggest(`${start} ${host.quoteForShell(value)}`)}`;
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

/** Returns the value as JSON, with a note if the user has probably meant something else. */
function jsonText({ out }: Pick<Context, 'out'>, text: string, isString: boolean): string {
  if (isString) return JSON.stringify(text);
  if (text.startsWith('@') && existsSync(text.slice(1)))
    out.note(
      `the text ${text} is stored, not the file; \`${host.withInputFile(commandLine('put KEY -'), text.slice(1))}\` stores what is in it`,
    );
  if (/^(?:\{.*\}|\[.*\])$/s.test(text) && parseJson(text) === undefined)
    out.note('the value is not JSON, so it is stored as a string; the shell may have removed quotes');
  return typedValueText(text);
}

/** Removes one line feed at the end, as a shell does for `$(…)`. */
async function readStdin({ stdin, out }: Context, cluster: Cluster): Promise<string> {
  promptForStdin({ stdin, out }, 'the value');
  const { readStream, textOf, tooLarge } = await import('../../io/incoming.ts');
  const what = 'the value from stdin';
  const maxBytes = maxValueBytesOf(cluster);
  const bytes = await readStream(stdin, what, maxBytes, { besides: maxBodyBytes(maxBytes) - maxBytes });
  const input = textOf(bytes, what);
  // A program that fails before a pipe leaves the pipe empty.
  if (input === '') throw usage(`stdin is empty, so nothing was written; ${suggest('put KEY ""')} stores an empty string`);
  const text = input.replace(/\r?\n$/, '');
  // UTF-16 takes up to twice as much, with a byte order mark and a line feed. A longer input fits only if it is JSON with escapes or white
  // space. The node checks the rest.
  const isLong = bytes.length > 2 * maxBytes + 8;
  if (isLong && Buffer.byteLength(compactJson(parseJson(text) ?? text)) > maxBytes) throw tooLarge(what, maxBytes);
  return text;
}
