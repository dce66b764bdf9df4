/**
 * Writes the commands with which a student repeats a failure: starting the servers with the settings of the check, the requests and, where
 * only times show the failure, a script that prints them. Pure.
 *
 * Invariant: the commands change no file of the submission.
 */
import { stringify } from 'yaml';
import { list, markdownText, shellWord, visible } from '../../../../lib/text.ts';
import type { DialectCall, Mapping } from '../../../../store/api/labs/dialect.ts';
import { assignments, changesBefore, curlOf, outcomeOf, preparationOf, type RequestRow, responseTextOf } from '../../labs/api/exchange.ts';
import { renderRequest } from '../../labs/api/render-request.ts';
import type { ComposeStart } from '../../labs/submission/plan.ts';
import { codeBlock } from './code-block.ts';
import type { Evidence } from './document.ts';

/** The servers as their owner reaches them. */
export interface AuthorsNodes {
  readonly mapping: Mapping;
  readonly leader: string;
  readonly followers: readonly string[];
  /** In the order of `followers`. */
  readonly follower_names?: readonly string[];
  readonly compose?: ComposeStart;
}

const OVERRIDE_FILE = 'check.override.yml';
/**
 * If kvctl sent a request this long after the one before, in ms, it was waiting for something. The commands wait as well, at most this
 * long.
 */
const MIN_SLEEP_MS = 1_000;
const MAX_SLEEP_SECONDS = 15;
/** How many new keys the script for races writes, and for how many seconds it then waits. */
const RACE_KEYS = 20;
const REST_SECONDS = 5;
/** How many times the script polls each follower for the write. That takes a few seconds. */
const MAX_POLLS = 300;
/** These stand for a fresh key and its value until the shell puts them in. */
const [KEY, VALUE] = ['KVCTLKEY', 'KVCTLVALUE'];

/** Returns what to know before the commands of a page; nothing if Compose does not start the servers. */
export function aboutCommands({ compose }: Pick<AuthorsNodes, 'compose'>): string[] {
  if (compose === undefined) return [];
  const { directory, ports } = compose;
  const services = Object.keys(ports);
  const where = directory === '' ? 'the directory of the Compose file' : `the directory ${markdownText(directory)}`;
  return [
    '## How to repeat the failures',
    `Run the commands in ${where}, in a shell such as bash or zsh. ` +
      `They write the settings of each check to \`${OVERRIDE_FILE}\`, and do not change your files.` +
      (services.length === 0
        ? ''
        : ` This file also publishes the ports of ${markdownText(list(services))}, which your Compose file does not publish.`),
  ];
}

/** Returns the commands for these requests, with the outcomes that kvctl saw. */
export function repeatRequests(rows: readonly RequestRow[], { compose }: Pick<AuthorsNodes, 'compose'>): string[] {
  return groupConcurrentWrites(rows).flatMap((group, index, groups) => {
    const [first] = group as [RequestRow];
    const before = groups[index - 1]?.at(-1);
    const gapMs = before === undefined ? 0 : first.at_ms - before.at_ms - before.ms;
    const pause = gapMs < MIN_SLEEP_MS ? '' : `sleep ${Math.min(MAX_SLEEP_SECONDS, Math.ceil(gapMs / 1000))}\n`;
    const isAlone = group.length === 1;
    const commands = commandsOf(group).join('\n');
    const outcomes = isAlone ? markdownText(outcomeOf(first)) : outcomesOf(group);
    return [...setupSteps(first, groups[index - 1]?.[0], compose), codeBlock(pause + commands, 'sh'), outcomes];
  });
}

/** Returns a script that prints when the leader acknowledges a write, and when each follower has it. */
export function repeatTimes(rows: readonly RequestRow[], nodes: AuthorsNodes, expected: string, overlappingWrites = 1): string[] {
  const [first] = rows;
  if (first === undefined) return [];
  // The evidence may have a second write with reads of its own.
  const next = rows.findIndex((row, index) => index > 0 && row.method !== 'GET');
  const firstWriteRows = next === -1 ? rows : rows.slice(0, next);
  const otherWrites = overlappingWrites - 1;
  const written = otherWrites === 0 ? 'a new key' : `a new key, at the same time as ${otherWrites} others`;
  return [
    ...setupSteps(first, undefined, nodes.compose),
    `This script writes ${written}. It prints when the leader acknowledges the write, and when each follower returns it. ` +
      `Run it a few times. ${markdownText(expected)}`,
    codeBlock(timingScript(nodes, otherWrites), 'sh'),
    'kvctl saw, for example:',
    firstWriteRows
      .map(
        (row) =>
          `- ${markdownText(`${responseTextOf(row)}, ${(row.at_ms + row.ms - first.at_ms).toFixed(0)} ms after the write was sent`)}`,
      )
      .join('\n'),
  ];
}

/** Returns a script that sends such requests for several new keys, and prints where a follower ends with something else than the leader. */
export function repeatRace(rows: readonly RequestRow[], nodes: AuthorsNodes, race: NonNullable<Evidence['race']>): string[] {
  const [first] = rows;
  const what = race.is_deleted ? 'writes and deletes' : `writes ${race.writes} times`;
  return [
    ...(first === undefined ? [] : setupSteps(first, undefined, nodes.compose)),
    `This script ${what} each of ${RACE_KEYS} new keys within a short time. After ${REST_SECONDS} seconds, it prints each copy that differs ` +
      'from that of the leader. A correct program prints nothing.',
    codeBlock(raceScript(nodes, race), 'sh'),
  ];
}

/** Returns the lines of a shell that send these requests at the same time. */
export function commandsOf(group: readonly RequestRow[]): string[] {
  return group.length === 1 ? group.map(curlOf) : [...group.map((row) => `${curlOf(row)} &`), 'wait'];
}

function outcomesOf(rows: readonly RequestRow[]): string {
  return rows.map((row) => `- ${markdownText(outcomeOf(row))}`).join('\n');
}

/** Puts writes together that were under way at the same time, because one after the other they would not show the failure. */
export function groupConcurrentWrites(rows: readonly RequestRow[]): RequestRow[][] {
  const groups: RequestRow[][] = [];
  for (const row of rows) {
    const last = groups.at(-1)?.at(-1);
    const isConcurrent =
      last !== undefined &&
      last.method !== 'GET' &&
      row.method !== 'GET' &&
      last.node === row.node &&
      row.at_ms < last.at_ms + last.ms &&
      preparationOf(row, last) === '';
    if (isConcurrent) groups.at(-1)?.push(row);
    else groups.push([row]);
  }
  return groups;
}

function setupSteps(row: RequestRow, before: RequestRow | undefined, compose: ComposeStart | undefined): string[] {
  if (compose === undefined) {
    const text = preparationOf(row, before);
    return text === '' ? [] : [markdownText(text)];
  }
  const { environment, stop, start } = changesBefore(row, before);
  const isUp = before !== undefined && environment === null;
  const settings = assignments(row.environment ?? {});
  const title = `Start the servers${settings.length === 0 ? '' : `, the leader with ${list(settings)}`}, and wait until they respond:`;
  return [
    ...(isUp ? [] : [markdownText(title), codeBlock(upCommands(compose, row.environment ?? {}), 'sh')]),
    ...(stop.length === 0 ? [] : [markdownText(`Stop ${list(stop)}:`), codeBlock(composeCommand(compose, 'kill', stop), 'sh')]),
    ...(start.length === 0 ? [] : [markdownText(`Start ${list(start)} again:`), codeBlock(composeCommand(compose, 'start', start), 'sh')]),
  ];
}

function upCommands(compose: ComposeStart, environment: Readonly<Record<string, string>>): string {
  const { leader, ports } = compose;
  const names = [...new Set([...(Object.keys(environment).length === 0 ? [] : [leader]), ...Object.keys(ports)])];
  const networks = Object.fromEntries((compose.internal ?? []).map((name) => [name, { internal: false }]));
  const services = names.map((name) => {
    const servicePorts = ports[name];
    return [
      name,
      {
        ...(name === leader ? { environment } : {}),
        ...(servicePorts === undefined ? {} : { ports: servicePorts.map((port) => `127.0.0.1:${port}`) }),
      },
    ] as const;
  });
  const text = stringify(
    { services: Object.fromEntries(services), ...(Object.keys(networks).length === 0 ? {} : { networks }) },
    { lineWidth: 0, defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'PLAIN' },
  );
  // Without `down`, Compose would restart only the leader.
  return [
    `cat > ${OVERRIDE_FILE} <<'END'`,
    `${text}END`,
    composeCommand(compose, 'down', []),
    composeCommand(compose, 'up', ['-d', '--build']),
  ].join('\n');
}

function composeCommand(
  { files, profiles, command: program = 'docker compose' }: ComposeStart,
  command: string,
  words: readonly string[],
): string {
  const options = [...[...files, OVERRIDE_FILE].flatMap((file) => ['-f', file]), ...profiles.flatMap((name) => ['--profile', name])];
  return [...program.split(' '), ...options, command, ...words].map((word) => shellWord(visible(word))).join(' ');
}

/** Returns how the author starts the submission in the directory of its Compose file. */
export function startCommand({
  files,
  profiles,
  command = 'docker compose',
}: Pick<ComposeStart, 'files' | 'profiles' | 'command'>): string {
  // Compose finds a file with a usual name, and its override, by itself.
  const hasDefaultName = /^(docker-)?compose\.ya?ml$/.test(files[0] ?? '');
  const options = [...(hasDefaultName ? [] : files.flatMap((file) => ['-f', file])), ...profiles.flatMap((name) => ['--profile', name])];
  return [command, ...options.map((word) => shellWord(visible(word))), 'up --build'].join(' ');
}

function timingScript({ mapping, leader, followers, follower_names: names = [] }: AuthorsNodes, otherWrites: number): string {
  const overlap = `for other in $(seq ${otherWrites}); do (key="$key"n$other; ${curl(leader, mapping.write)} > /dev/null) & done`;
  const read = mapping.followerRead ?? mapping.read;
  const polls = followers.map((url, index) => {
    const has = `at ${shellWord(visible(names[index] ?? url))} has it`;
    return `(for look in $(seq ${MAX_POLLS}); do ${curl(url, read)} | grep -q "value$key" && { ${has}; break; }; done) &`;
  });
  return [
    "sh <<'END'",
    'key=test$(date +%s)',
    "start=$(perl -MTime::HiRes=time -e 'print time')",
    `at() { perl -MTime::HiRes=time -e 'printf "%.3f s: %s\\n", time - shift, "@ARGV"' $start "$@"; }`,
    ...(otherWrites === 0 ? [] : [overlap]),
    `(${curl(leader, mapping.write)} > /dev/null; at the leader acknowledges it) &`,
    ...polls,
    'wait',
    'END',
  ].join('\n');
}

function raceScript(nodes: AuthorsNodes, { writes, gap_ms: gapMs, is_deleted: isDeleted }: NonNullable<Evidence['race']>): string {
  const { mapping, leader, followers, follower_names: names = [] } = nodes;
  const pause = gapMs === 0 ? [] : [`    sleep ${(gapMs / 1000).toFixed(3)}`];
  const remove = isDeleted && mapping.remove !== undefined ? [`  ${curl(leader, mapping.remove)} > /dev/null &`] : [];
  // Each value contains its number and the key, so that it is found in every form of an answer.
  const valueAt = (origin: string, read: DialectCall) => `$(${curl(origin, read)} | grep -o "value[0-9]*of$key")`;
  return [
    "sh <<'END'",
    'start=test$(date +%s)',
    `for try in $(seq ${RACE_KEYS}); do`,
    '  key="$start"n"$try"',
    `  for number in $(seq ${writes}); do`,
    '    value=value"$number"of$key',
    `    ${curl(leader, mapping.write, '$value')} > /dev/null &`,
    ...pause,
    '  done',
    ...remove,
    'done',
    'wait',
    `sleep ${REST_SECONDS}`,
    `for try in $(seq ${RACE_KEYS}); do`,
    '  key="$start"n"$try"',
    `  right=${valueAt(leader, mapping.read)}`,
    ...followers.flatMap((url, index) => [
      `  copy=${valueAt(url, mapping.followerRead ?? mapping.read)}`,
      `  [ "$copy" = "$right" ] || echo ${shellWord(visible(names[index] ?? url))} "has \${copy:-nothing}, and the leader \${right:-nothing}"`,
    ]),
    'done',
    'END',
  ].join('\n');
}

/** Returns a curl command in which the shell puts in key and value. */
function curl(origin: string, call: DialectCall, value = 'value$key'): string {
  const { method, target, body, headers } = renderRequest(call, { key: KEY, value: VALUE });
  const row = { method, url: origin + target, body, content_type: 'application/json', ...(headers === undefined ? {} : { headers }) };
  const words = curlOf(row)
    .replace(/^curl/, 'curl -s')
    .split(/('(?:[^']|'\\'')*')/);
  // A shell does not expand variables within single quotes, so there the quote is closed before the variable and opened again after it.
  const substitute = (text: string, quote: (variable: string) => string) =>
    text.replaceAll(KEY, quote('$key')).replaceAll(VALUE, quote(value));
  return words
    .map((word) => (word.startsWith("'") ? substitute(word, (variable) => `'"${variable}"'`) : substitute(word, (variable) => variable)))
    .join('');
}
