/**
 * Patient plays of kvctl's HTTP API. A command is a verb with a node, like `kill n1`, or a call:
 *
 *   [a stranger at] NODE [for NAME] METHOD TARGET [BODY] [| MEMBERS]
 *
 * A stranger has no token, and NAME is the node that the caller means. MEMBERS are those of the response to show; for a text, a pattern of
 * its lines. `begin CALL` does not wait for the response, and `end` shows those of all such calls.
 */
import { parseJson } from '../../src/lib/text.ts';
import { expectPatientPlay, fill } from './patient-play.ts';

interface Stage {
  readonly nodes: readonly { readonly id: string; readonly url: string }[];
  readonly token: string;
  readonly verbs: Readonly<Record<string, (id: string, rest: string) => Promise<unknown>>>;
  /** What differs between runs besides times. */
  readonly unsteady: readonly RegExp[];
}

const CALL = /^(a stranger at )?(n\d)(?: for (\S+))? (\S+) (\S+) ?(.*?)(?: ?\| (.*))?$/;
const TIMES = /(?<="(?:now|silent|lag|at|stored|ended|sent|acked|timestamp|wall_clock)_ms":|quorum;dur=|"blocked":)[\d.e-]+/g;

async function call({ nodes, token }: Stage, command: string): Promise<string> {
  const [, stranger, id, meant, method = '', path, body, shown] = CALL.exec(command) ?? [];
  const headers = new Headers({ 'content-type': 'application/json' });
  if (!stranger) headers.set('authorization', `Bearer ${token}`);
  if (meant) headers.set('kvctl-to', meant);
  const response = await fetch(`${nodes.find((node) => node.id === id)?.url}${path}`, { method, headers, ...(body ? { body } : {}) });
  const text = (await response.text()).trim();
  const whole: Record<string, unknown> = { timing: response.headers.get('server-timing'), ...(parseJson(text) as object) };
  const { error, message, definite, detail } = whole;
  const details = JSON.stringify({ ...(detail as object), message: undefined }).replace('{}', '');
  if (!response.ok) return `${response.status} ${error}${definite ? '' : ', indefinite'}: ${message} ${details}`.trim();
  if (!shown) return `200 ${text}`;
  if (parseJson(text) === undefined) return fill(text.split('\n').filter((line) => line.match(shown)));
  return `200 ${JSON.stringify(Object.fromEntries(shown.split(' ').map((member) => [member, whole[member]])))}`;
}

export function expectApiPlay(file: string, stage: Stage): Promise<void> {
  const pending: Promise<string>[] = [];
  const verbs: Stage['verbs'] = {
    ...stage.verbs,
    begin: async (id, rest) => void pending.push(call(stage, `${id} ${rest}`)),
    end: async () => (await Promise.all(pending.splice(0))).join('\n'),
    cut: async (id, other) => void (await call(stage, `${id} POST /admin/network {"nodes":{"${other}":{"is_partitioned":true}}}`)),
    heal: async (id, other) => void (await call(stage, `${id} POST /admin/network {"nodes":{"${other}":{"is_partitioned":false}}}`)),
  };
  const run = (command: string) => {
    const [, verb = '', id = '', rest = ''] = /^(\w+) ?(\S*) ?(.*)$/.exec(command) ?? [];
    return (verbs[verb]?.(id, rest) ?? call(stage, command)).catch(({ code = 'error', message }) => `${code}: ${message}`);
  };
  return expectPatientPlay(file, run, (text) => {
    const named = stage.nodes.reduce((shown, { id, url }) => shown.replaceAll(url, `http://${id}`), text);
    return [TIMES, ...stage.unsteady].reduce((shown, pattern) => shown.replace(pattern, '…'), named);
  });
}
