/**
 * One HTTP request and its answer: the evidence for every verdict, which can be printed as a command that repeats it.
 */
import { list, oneLine, shellWord, visible } from '../../../../lib/text.ts';
import type { Ms } from '../../../../lib/units.ts';

export interface LabExchange {
  readonly node: string;
  readonly method: string;
  /** The whole URL as it was sent. */
  readonly url: string;
  /** Body of the request; null if it has none. */
  readonly body: string | null;
  readonly contentType: string;
  /** Headers besides the usual ones. */
  readonly headers?: Readonly<Record<string, string>>;
  /** HTTP status; null if there was no answer. */
  readonly status: number | null;
  /** The whole body of the answer, or the reason why there was none. */
  readonly answer: string;
  /** When the request was sent and when the answer had arrived, by performance.now(). */
  readonly sentMs: Ms;
  readonly endMs: Ms;
  /** What kvctl had set and stopped then. */
  readonly settings?: ExchangeSettings;
}

/** What a student has to set before the requests give the same result. */
export interface ExchangeSettings {
  /** The environment variables that kvctl had set for the leader. */
  readonly environment: Readonly<Record<string, string>>;
  /** The services or nodes that kvctl had stopped. */
  readonly stopped: readonly string[];
}

/** The same for JSON, with what kvctl had set and stopped before this request, if there was anything. */
export interface RequestRow extends Omit<LabExchange, 'contentType' | 'sentMs' | 'endMs' | 'settings'>, Partial<ExchangeSettings> {
  /** Counts from the beginning of the run. */
  readonly at_ms: number;
  readonly content_type: string;
  /** How long the request took. */
  readonly ms: number;
}

/** How many characters of a body are shown. */
const SHOWN_CHARACTERS = 300;
const SHOWN_WORDS = 120;

export function requestRow(exchange: LabExchange, originMs: Ms): RequestRow {
  const { node, method, url, body, contentType, headers, status, answer, sentMs, endMs, settings } = exchange;
  return {
    at_ms: rounded(sentMs - originMs),
    node,
    method,
    url,
    body: body === null ? null : shortened(body),
    content_type: contentType,
    ...(headers === undefined ? {} : { headers }),
    status,
    ms: rounded(endMs - sentMs),
    answer: shortened(answer),
    ...(settings === undefined || Object.keys(settings.environment).length === 0 ? {} : { environment: settings.environment }),
    ...(settings === undefined || settings.stopped.length === 0 ? {} : { stopped: settings.stopped }),
  };
}

/**
 * Returns true if the server failed over a proper request: no answer, or a status of 500 or more. 501 (no such method) and 503
 * (not at the moment) are refusals.
 */
export function isCrash({ status }: Pick<LabExchange, 'status'>): boolean {
  return status === null || (status >= 500 && status !== 501 && status !== 503);
}

/** Returns the beginning of an answer in one line, for use in a sentence. HTML tags are removed. */
export function wordsOf({ answer }: Pick<LabExchange, 'answer'>): string {
  const text = oneLine(answer.replace(/<[^<>]*>/g, ' '));
  return text === '' ? 'empty response' : text.slice(0, SHOWN_WORDS);
}

function rounded(ms: number): number {
  return Math.round(ms * 1000) / 1000;
}

/** The end of a text that was shortened. */
const CUT = /… \((\d+) characters\)$/;

function shortened(text: string): string {
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}… (${text.length} characters)` : text;
}

/** What to do before a request, so that the servers are in the state of that time. */
export interface Preparation {
  /** The leader needs these variables; null if it has them. */
  readonly environment: Readonly<Record<string, string>> | null;
  readonly stop: readonly string[];
  readonly start: readonly string[];
}

export function changesBefore(row: RequestRow, before?: RequestRow): Preparation {
  const { environment = {}, stopped = [] } = row;
  const { environment: old = {}, stopped: wereStopped = [] } = before ?? {};
  return {
    environment: JSON.stringify(environment) === JSON.stringify(old) ? null : environment,
    stop: stopped.filter((name) => !wereStopped.includes(name)),
    start: wereStopped.filter((name) => !stopped.includes(name)),
  };
}

/** Returns `NAME=value` for each variable. */
export function assignments(variables: Readonly<Record<string, string>>): string[] {
  return Object.entries(variables).map(([name, value]) => `${name}=${value}`);
}

/** Returns what to set before this request if it differs from the one before, as sentences. */
export function preparationOf(row: RequestRow, before: RequestRow | undefined): string {
  const { environment, stop, start } = changesBefore(row, before);
  const settings = assignments(environment ?? {});
  return [
    ...(settings.length > 0 ? [`Start all servers again, the leader with ${list(settings)}.`] : []),
    ...(stop.length > 0 ? [`Stop ${list(stop)}.`] : []),
    ...(start.length > 0 ? [`Start ${list(start)} again.`] : []),
  ].join(' ');
}

export function curlOf(row: Pick<RequestRow, 'method' | 'url' | 'body' | 'content_type' | 'headers'>): string {
  const { method, url, body, content_type: contentType, headers = {} } = row;
  const [, characters] = CUT.exec(body ?? '') ?? [];
  if (characters !== undefined) {
    const text = `a ${method} to ${new URL(url).pathname} with a body of ${characters} characters`;
    return `echo ${shellWord(visible(text))}`;
  }
  const words = ['curl', ...(method === 'GET' ? [] : ['-X', method]), url];
  for (const [name, value] of Object.entries(headers)) words.push('-H', `${name}: ${value}`);
  if (body !== null) words.push('-H', `content-type: ${contentType}`, '-d', body);
  return words.map((word) => shellWord(visible(word))).join(' ');
}

/**
 * Returns what the node answered, for people. It stands in no command: zsh, used by hand, runs what follows a `#`, and these are words of
 * another program.
 */
export function outcomeOf(row: RequestRow): string {
  return `${responseTextOf(row)} after ${row.ms.toFixed(0)} ms`;
}

/** The same without the time. */
export function responseTextOf(row: RequestRow): string {
  return `${row.node}: ${row.status ?? 'no answer,'} ${visible(wordsOf(row))}`;
}
