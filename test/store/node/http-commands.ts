/** The commands of golden tests that call kvctl's HTTP API, of nodes or of the gateway of a database. */
import { expect } from 'vitest';
import { parseJson } from '../../../src/lib/text.ts';
import { type Commands, command, flag, type Output, text } from '../../support/datadriven/command.ts';
import { GoldenMistake } from '../../support/datadriven/file.ts';
import { expectError } from '../../support/expect-error.ts';
import { type Answer, call, RawConnection, requestText } from '../../support/raw-http.ts';
import { expectDescribed } from '../api/conformance.ts';

const METHODS = ['GET', 'HEAD', 'PUT', 'POST', 'DELETE', 'PATCH', 'OPTIONS'];
const JSON_TYPE = 'application/json; charset=utf-8';

type Headers = Readonly<Record<string, string>>;

/** Returns the names as `requestText` writes them, so that they replace its own. */
function headersOf(words: readonly string[]): Headers {
  const entries = words.map((word) => {
    const [, name, value] = /^([\w-]+):(.*)$/s.exec(word) ?? [];
    if (name === undefined) throw new GoldenMistake(`expected token, background, show=HEADER or HEADER:VALUE, got "${word}"`);
    return [name.replace(/\b[a-z]/g, (letter) => letter.toUpperCase()), value];
  });
  return Object.fromEntries(entries);
}

async function send(port: number, method: string, path: string, body: string, headers: Headers): Promise<Answer> {
  if (method === 'HEAD') return call(port, { method, path, headers });
  const connection = new RawConnection(port);
  try {
    return await connection.send(requestText(method, path, body === '' ? undefined : body, headers)).one();
  } finally {
    connection.close();
  }
}

/** An error must be as docs/http.md describes it. Only the API of a lab has errors of another form. */
function checkAnswer(answer: Answer, isNative: boolean): void {
  const body = (parseJson(answer.text) ?? {}) as Readonly<Record<string, unknown>>;
  if (body['quorum_met'] === true && 'required' in body) expect(body['follower_acks']).toBeGreaterThanOrEqual(Number(body['required']));
  if (answer.status < 400 || !(isNative || 'definite' in body)) return;
  const { error, detail } = expectError(answer, body['error'] as Parameters<typeof expectError>[1]);
  expect(answer.headers.allow).toBe(detail['allow']);
  expect(answer.headers['www-authenticate']).toBe(error === 'unauthorized' ? 'Bearer' : undefined);
}

function outputOf({ status, headers, text: body }: Answer): Output {
  const type = headers['content-type'];
  return { status: type === JSON_TYPE ? `${status}` : `${status} ${type}`, text: body.trimEnd() };
}

export interface HttpNodes {
  readonly token: string;
  portOf(id: string): number;
  /** False if the nodes speak the API of a lab. */
  isNative(): boolean;
}

export function httpCommands({ token, portOf, isNative }: HttpNodes): Commands {
  const authorization = { Authorization: `Bearer ${token}` };
  const pending: Promise<Answer>[] = [];
  const request = (method: string) =>
    command({
      args: { node: text, target: text },
      options: { token: flag, background: flag, show: text.optional() },
      rest: 'HEADER:VALUE',
      body: 'optional',
      isRead: ({ background, body }) => !background && (method === 'GET' || body === '{"dry_run":true}'),
      run: async ({ node, target, token: hasToken, background, show, rest, body }) => {
        const headers = { ...(hasToken ? authorization : {}), ...headersOf(rest) };
        const answered = send(portOf(node), method, target, body, headers).then((answer) => {
          if (method !== 'HEAD') checkAnswer(answer, isNative());
          if (method !== 'HEAD' && isNative()) expectDescribed(method, target, answer);
          return answer;
        });
        if (background) return void pending.push(answered);
        const answer = await answered;
        return show === undefined ? outputOf(answer) : { status: `${answer.status}`, text: `${show}: ${answer.headers[show]}` };
      },
    });
  const setLink = (isPartitioned: boolean) =>
    command({
      args: { node: text, other: text },
      run: async ({ node, other }) => {
        const body = JSON.stringify({ nodes: { [other]: { is_partitioned: isPartitioned } } });
        expect(await send(portOf(node), 'POST', '/admin/network', body, authorization)).toMatchObject({ status: 200 });
      },
    });
  const responses = command({
    run: async () => {
      const outputs = (await Promise.all(pending.splice(0))).map(outputOf);
      return outputs.map(({ status, text: body }) => `[${status}]\n${body}`).join('\n');
    },
  });
  return { ...Object.fromEntries(METHODS.map((method) => [method, request(method)])), responses, cut: setLink(true), heal: setLink(false) };
}
