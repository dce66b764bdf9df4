/**
 * Plays of the command line (test/support/cli-play.ts) in which something happens between the commands. An input has parts with `; ` between them, and the
 * test carries out those that are not commands.
 *
 *   > stop n3; TERMINAL=80x24 STDIN=text kvctl status --watch | head -5 | grep ^n
 *
 * A JSON document is shown without its line breaks and quotes, and a colour as `‹red text›`.
 */
import { expand, expectPlay, wordsOf } from '../support/play.ts';
import { runHere } from './here.ts';
import type { Home } from './kvctl.ts';

interface Stage {
  readonly home: Home;
  /** Names for paths and addresses that differ between runs. */
  readonly places?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
  /** What else differs between runs. */
  readonly varies?: RegExp;
  /** What a part does, by its first word. A text that it returns belongs to the result. */
  readonly events?: Readonly<Record<string, (...words: string[]) => unknown>>;
}

export function expectStory(file: string, stage: Stage): Promise<void> {
  const places = Object.entries({ ...stage.places, HOME: stage.home.path });
  const named = (text: string) => places.reduce((rest, [name, value]) => rest.replaceAll(value, name), text);
  const steady = (text: string) => masked(stage.varies === undefined ? named(text) : named(text).replace(stage.varies, '…'));
  return expectPlay(file, async (input) => {
    const placed = places.reduce((text, [name, value]) => text.replace(new RegExp(`\\b${name}\\b`, 'g'), value), expand(input));
    const results: string[] = [];
    for (const part of placed.split('; ')) {
      const [first = '', ...words] = wordsOf(part);
      const event = stage.events?.[first];
      const result = await (event === undefined ? command(stage, part, steady) : event(...words));
      if (typeof result === 'string' && result !== '') results.push(result);
    }
    return steady(results.join('\n') || 'nothing');
  });
}

async function command({ home, env }: Stage, text: string, steady: (text: string) => string): Promise<string> {
  const [line = '', ...filters] = text.split(' | ');
  const head = filters.find((filter) => filter.startsWith('head -'))?.slice('head -'.length);
  const [, only, pattern = ''] = /^grep (-o )?(.*)/m.exec(filters.join('\n')) ?? [];
  const words = wordsOf(line);
  const start = words.indexOf('kvctl');
  const { STDIN: stdin, TERMINAL: size, ...variables } = Object.fromEntries(words.slice(0, start).map((word) => word.split(/=(.*)/s, 2)));
  const [columns, rows] = size?.split('x').map(Number) ?? [];
  const lines = head === undefined ? undefined : Number(head);
  const options = { env: { TERM: 'xterm', ...env, ...variables }, stdin, terminal: size && { columns, rows }, lines };
  const { exitCode, marked } = await runHere(home, words.slice(start + 1), options);
  const all = withColours(steady(marked))
    .replace(/^\{\n.*?^\}$/ms, (json) => inLines(json))
    .replace(/\n! usage: kvctl (\S+) .*\n! help: .*/, ' (usage of $1)')
    .replace('usage of COMMAND', 'usage of kvctl')
    .trimEnd()
    .split('\n');
  const shown = all.slice(0, lines).flatMap((each) => new RegExp(only ? pattern : `^.*?(?:${pattern}).*`).exec(each)?.[0] ?? []);
  return `${exitCode === 0 ? '' : `[${exitCode}] `}${shown.join('\n')}`;
}

const CODES = { '1m': '‹bold ', '31m': '‹red ', '32m': '‹green ', '33m': '‹yellow ', '22m': '›', '39m': '›', '2J': '‹clear›', H: '' };
export const withColours = (text: string) =>
  Object.entries(CODES).reduce((rest, [code, name]) => rest.replaceAll(`\u001b[${code}`, name), text);

/** Returns the members of a document on few lines. */
export const brief = (document: object) => inLines(JSON.stringify(document, null, 1));

function inLines(json: string): string {
  const text = json
    .replace(/(?<=[[{])\n *|\n *(?=[\]}])/g, '')
    .replace(/\n */g, ' ')
    .replace(/"(\w+)": /g, '$1:\u00a0');
  const lines = text.slice(1, -1).match(/\S.{0,150}(?= |$)/g) ?? [];
  return lines.map((line) => line.replace(/(?<!\\)"/g, '').replaceAll('\u00a0', ' ')).join('\n');
}

/** Replaces times and ids, which differ between runs. */
const masked = (text: string) =>
  text
    .replace(/(?<=(?:written in|deleted in|anyway in|ready after|again after|mean|took) )[\d.]+ m?s\b/g, 'TIME')
    .replace(/\b(?:\d{4}-\d\d-\d\d[ T])?\d\d:\d\d(?::[\d.]+Z?)?\b|(?<=(?:latency|elapsed|timestamp)_ms": )[\d.]+/g, 'TIME')
    .replace(/(?<="host": ")[^"]*/g, 'HOST')
    .replace(/[\da-f]{8}-[\da-f-]{27}/g, 'UUID')
    .replace(/(?<=pid |pid": ?)\d+|\d+(?= writes drawn| messages were dropped)/g, 'NUMBER');

/** Returns names for the addresses and ports of three nodes. */
export function placesOf(port: number): Record<string, string> {
  const urls = [0, 1, 2].map((index) => [`http://n${index + 1}`, `http://127.0.0.1:${port + index}`]);
  return { ...Object.fromEntries(urls), PORTS: `${port}-${port + 2}`, PORT: `${port}` };
}
