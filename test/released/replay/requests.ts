/** The HTTP requests of cases. `port` is that of n1, which leads. */
import { Agent, METHODS } from 'node:http';
import { type Answer, call, JSON_BODY, RawConnection } from '../../support/raw-http.ts';

/** Each request has its own connection, so that it never meets one that the node is closing. */
const agent = new Agent({ keepAlive: false });

/** Sends the step `METHOD NODE PATH [token] [HEADER:VALUE…]`. */
export function request(port: number, method: string, words: readonly string[], body: string, token = ''): Promise<Answer> {
  const [node = '', path = '', ...more] = words;
  if (!METHODS.includes(method) || !/^n\d$/.test(node)) throw new Error(`unknown step "${method} ${node}": see test/released/README.md`);
  const pairs = more.map((word) => (word === 'token' ? ['authorization', `Bearer ${token}`] : word.split(/:(.*)/)));
  const headers = Object.fromEntries(pairs);
  const content = body === '' ? { headers } : { body, headers: { ...JSON_BODY, ...headers } };
  return call(port + Number(node.slice(1)) - 1, { method, path, agent, ...content });
}

/** Returns the first `count` responses, or fewer if the node ends the connection. */
export async function sendBytes(port: number, count: number, escaped: string): Promise<Answer[]> {
  const text = escaped
    .replaceAll('\n', '')
    .replaceAll('\\r', '\r')
    .replaceAll('\\n', '\n')
    .replace(/\\x([\da-f]{2})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)));
  const connection = new RawConnection(port).send(Buffer.from(text, 'latin1'));
  try {
    return await connection.first(count);
  } catch (error) {
    if (connection.isEnded) return connection.answers;
    throw error;
  } finally {
    connection.close();
  }
}

async function succeed(port: number, method: string, path: string): Promise<string> {
  const { status, text } = await call(port, { method, path, agent, headers: { 'kvctl-dialect': 'native' } });
  if (status !== 200) throw new Error(`${method} ${path} failed with ${status}: ${text}`);
  return text;
}

export async function storedEntries(port: number): Promise<[string, unknown][]> {
  const { items, next } = JSON.parse(await succeed(port, 'GET', '/kv?limit=1000'));
  if (next !== null) throw new Error('a case stored more keys than one page lists');
  return items.map(({ key, value }: { key: string; value: unknown }) => [key, value]);
}

export async function deleteKeys(port: number): Promise<void> {
  for (const [key] of await storedEntries(port)) await succeed(port, 'DELETE', `/kv/${encodeURIComponent(key)}?timeout_ms=60000`);
}
