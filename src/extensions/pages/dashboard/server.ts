/**
 * The HTTP side of the dashboard: the page, the stream of lines, and the actions.
 *
 * The page kills processes, so it is guarded like a shell:
 * - It listens on 127.0.0.1 only.
 * - `Host` must be an address of this server, on every route. Otherwise any web page could call it by letting its own name point
 *   to 127.0.0.1 (DNS rebinding), and its calls would then be of the same origin.
 * - `Origin`, if there is one, must be this server, too.
 * - The stream, the actions and the lesson need a token as a header, which no other page can send and no other user of the machine knows. It
 *   is not a cookie, because browsers send those to every port of a machine, and it is never part of an address that is
 *   requested.
 * - `kvctl dashboard --open` gives the browser an address with a code, because all users of the machine see the command line of a
 *   browser. The code leads to the token once, and for a short time.
 * - A content policy forbids every script that is not of this server, and every frame around the page.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { PassThrough } from 'node:stream';
import Router from '@koa/router';
import Koa, { type Context } from 'koa';
import bodyParser from 'koa-bodyparser';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { conditionHeaders, refuseConditions } from '../../../store/api/misplaced-conditions.ts';
import { normalizeBearer } from '../../../store/node/auth.ts';
import type { ActionResponse, DashboardLine, StepResponse } from '../model/dashboard-protocol.ts';
import { nowMs } from './observer.ts';
import { readPage } from './page.ts';

export interface ServerOptions {
  readonly token: string;
  /** Returns the lines for a page that knows everything up to `sinceMs`. */
  readonly history: (sinceMs: Ms) => readonly DashboardLine[];
  /** Does what the body of the request asks for. */
  readonly act: (body: unknown) => Promise<ActionResponse>;
  /** Begins or answers a step of the lesson. */
  readonly advanceLesson: (body: unknown) => Promise<readonly StepResponse[]>;
}

const HOST = '127.0.0.1';
const TIME_MS: Ms = 1_000;
/** How long a browser may take to start, and to ask for the page. */
const OPENING_MS: Ms = 60_000;
/** A reader that is more bytes behind is disconnected. It may reconnect and report the last line that it has. */
const MAX_BEHIND = 32 * 2 ** 20;

export class DashboardServer {
  readonly #options: ServerOptions;
  readonly #server: Server;
  readonly #readers = new Set<PassThrough>();
  readonly #timer: NodeJS.Timeout;
  #port = 0;
  /** The code of the address that was made last, and until when it is good; null if it was used. */
  #opening: { readonly code: string; readonly untilMs: Ms } | null = null;
  /** Read once, so that it fits this process after an upgrade, too. */
  readonly #page = readPage();

  constructor(options: ServerOptions) {
    this.#options = options;
    const koa = new Koa();
    koa.silent = true;
    koa.use((context, next) => this.#guard(context, next));
    koa.use(this.#routes().routes());
    this.#server = createServer(koa.callback());
    this.#timer = setInterval(() => this.send([{ kind: 'time', atMs: nowMs() }]), TIME_MS);
  }

  /** Returns false if the port is taken. */
  listen(port: number): Promise<boolean> {
    this.#port = port;
    const listening = once(this.#server.listen(port, HOST), 'listening');
    return listening.then(
      () => true,
      (error: NodeJS.ErrnoException) => {
        if (error.code === 'EADDRINUSE') return false;
        throw error;
      },
    );
  }

  /** Returns an address that leads to the page with its token, once. An address that was made before is good no more. */
  addressToOpen(): string {
    const code = randomBytes(16).toString('hex');
    this.#opening = { code, untilMs: nowMs() + OPENING_MS };
    return `http://${HOST}:${this.#port}/open/${code}`;
  }

  /** Sends the lines to all readers of the stream. */
  send(lines: readonly DashboardLine[]): void {
    if (lines.length === 0 || this.#readers.size === 0) return;
    const text = textOf(lines);
    for (const reader of this.#readers) {
      if (reader.readableLength + reader.writableLength > MAX_BEHIND) reader.destroy();
      else reader.write(text);
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  async #guard(context: Context, next: () => Promise<unknown>): Promise<void> {
    context.set({
      'cache-control': 'no-store',
      'content-security-policy': this.#page.policy,
      'cross-origin-opener-policy': 'same-origin',
      'cross-origin-resource-policy': 'same-origin',
      'referrer-policy': 'no-referrer',
      'x-content-type-options': 'nosniff',
    });
    try {
      this.#mustBeOurPage(context);
      await next();
      if (context.status === 404) throw new KvctlError('not_found', `expected a part of the page, got ${JSON.stringify(context.path)}`);
    } catch (thrown) {
      const { code, message, status } = asRefusal(thrown);
      context.status = status;
      context.body = { ok: false, command: null, error: code, message } satisfies ActionResponse;
    }
  }

  #mustBeOurPage({ headers }: Context): void {
    const names = [HOST, 'localhost', '[::1]'].map((name) => `${name}:${this.#port}`);
    const { host = '', origin } = headers;
    const advice = `open the page by http://${HOST}:${this.#port}/`;
    if (!names.includes(host)) {
      throw new KvctlError('wrong_host', `expected a request to ${names.join(' or ')}, got one to ${JSON.stringify(host)}: ${advice}`);
    }
    if (origin !== undefined && origin !== `http://${host}`) {
      throw new KvctlError('wrong_host', `expected a request of this page, got one of ${JSON.stringify(origin)}: ${advice}`);
    }
  }

  #mustHaveToken({ headers }: Context): void {
    if (isSame(normalizeBearer(headers.authorization ?? ''), `Bearer ${this.#options.token}`)) return;
    const message =
      'expected the token of this dashboard: open the whole address that `kvctl dashboard` printed, with what stands behind the #';
    throw new KvctlError('unauthorized', message);
  }

  #routes(): Router {
    const router = new Router();
    // A part of the routes, not a rule about paths: the router finds /ACTIONS and /actions/, too.
    const needsToken = (context: Context, next: () => Promise<unknown>): Promise<unknown> => {
      this.#mustHaveToken(context);
      return next();
    };
    router.get('/stream', needsToken, (context) => {
      const since = Number(context.query['since'] ?? 0);
      if (!(since >= 0)) throw new KvctlError('bad_request', 'expected since to be the time of a line, its atMs');
      const reader = new PassThrough();
      reader.write(textOf(this.#options.history(since)));
      this.#readers.add(reader);
      reader.once('close', () => this.#readers.delete(reader));
      context.type = 'application/x-ndjson';
      context.body = reader;
    });
    const post = (path: string, respond: (body: unknown) => Promise<object>): void => {
      const parseBody = bodyParser({ enableTypes: ['json'], jsonLimit: '10kb', onerror: throwAsClientError });
      router.post(path, needsToken, parseBody, async (context) => {
        if (!context.is('application/json')) throw new KvctlError('unsupported_media_type', 'expected application/json');
        const ignored = Object.keys(context.query);
        refuseConditions(new URLSearchParams(context.querystring), 'query');
        refuseConditions(conditionHeaders(context.headers), 'headers');
        const response = await respond(context.request.body);
        context.body = ignored.length === 0 ? response : { ...response, ignored };
      });
    };
    post('/actions', this.#options.act);
    post('/lesson', async (body) => ({ ok: true, responses: await this.#options.advanceLesson(body) }));
    router.get('/open/:code', (context) => {
      const opening = this.#opening;
      if (opening === null || !isSame(`${context.params['code']}`, opening.code) || nowMs() > opening.untilMs) {
        throw new KvctlError('unauthorized', 'this address was good once, for a minute: open the one that `kvctl dashboard` printed');
      }
      this.#opening = null;
      context.redirect(`/#${this.#options.token}`);
    });
    router.get('/', (context) => {
      context.type = 'html';
      context.body = this.#page.html;
    });
    return router;
  }
}

function isSame(given: string, expected: string): boolean {
  const [one, other] = [Buffer.from(given), Buffer.from(expected)];
  return one.length === other.length && timingSafeEqual(one, other);
}

function textOf(lines: readonly DashboardLine[]): string {
  return lines.map((line) => `${JSON.stringify(line)}\n`).join('');
}

/** The body parser passes on the errors of zlib without a status. */
function throwAsClientError(error: Error): never {
  if ('status' in error) throw error;
  throw new KvctlError('bad_request', `expected a body that matches its content-encoding (${error.message})`);
}

/** A body that is not JSON, or too long, is an error of the body parser, which has a status. */
function asRefusal(thrown: unknown): Pick<KvctlError, 'code' | 'message' | 'status'> {
  if (thrown instanceof KvctlError) return thrown;
  const { status = 500, message } = thrown as { readonly status?: number; readonly message: string };
  return { code: status < 500 ? 'bad_request' : 'internal', message, status };
}
