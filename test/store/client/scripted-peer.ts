/** An HTTP server whose responses are written by the test, for responses that a real node never sends. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PROOF_PATH, Prover } from '../../../src/store/handshake/proof.ts';

export interface SeenRequest {
  readonly method: string;
  /** Path and query exactly as they were sent. */
  readonly target: string;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

export interface ScriptedPeer {
  readonly url: string;
  /** All requests in the order of their arrival. */
  readonly seen: SeenRequest[];
  close(): Promise<void>;
}

export type Script = (request: SeenRequest, response: ServerResponse) => void;

export async function scriptedPeer(script: Script): Promise<ScriptedPeer> {
  const seen: SeenRequest[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const entry = {
        method: request.method ?? '',
        target: request.url ?? '',
        headers: request.headers,
        body: Buffer.concat(chunks).toString(),
      };
      seen.push(entry);
      script(entry, response);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    seen,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/** Returns the script of a node that proves that it knows the token. `prover` has what its callers send instead of the token. */
export function knowing(token: string, script: Script, node = 'n1'): { readonly script: Script; readonly prover: Prover } {
  const prover = new Prover(token);
  const answer: Script = (request, response) => {
    const url = new URL(request.target, 'http://node');
    if (url.pathname !== PROOF_PATH) return script(request, response);
    const body = prover.answer(url.searchParams.get('challenge') ?? '', node) ?? '';
    response.writeHead(200, { 'content-length': Buffer.byteLength(body) }).end(body);
  };
  return { script: answer, prover };
}

export function answerJson(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}
