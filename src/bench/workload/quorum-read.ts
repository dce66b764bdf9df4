/** A read that asks several nodes at once, as a client with a read quorum does. The nodes take no part in it. */
import { isNewer, versionOf } from '../../cluster/model/key-verdict.ts';
import type { Prng } from '../../lib/prng.ts';
import type { LoadResponse } from '../../store/client/load-client.ts';

/** Chooses the nodes of each read. They depend only on the seed and the number of the read, and not on whether a node is up. */
export class ReadChoice<Node> {
  readonly #nodes: readonly Node[];
  readonly #readQuorum: number;
  readonly #prng: Prng;

  constructor(nodes: readonly Node[], readQuorum: number, prng: Prng) {
    this.#nodes = nodes;
    this.#readQuorum = readQuorum;
    this.#prng = prng.fork('read-nodes');
  }

  /** With a read quorum of 1, the nodes take turns. Otherwise, each set of different nodes is equally likely. */
  at(index: number): Node[] {
    if (this.#readQuorum === 1) return [this.#nodes[index % this.#nodes.length] as Node];
    const draws = this.#prng.fork(`${index}`);
    const remaining = [...this.#nodes];
    return Array.from({ length: this.#readQuorum }, () => remaining.splice(draws.int(remaining.length), 1)[0] as Node);
  }
}

/** Returns the first failure, or else the response with the newest version. It lasts from the first request to the slowest response. */
export function combineResponses<Response extends LoadResponse>(responses: readonly Response[]): Response {
  const hasNewerValue = ({ version }: Response, { version: other }: Response): boolean =>
    version !== null && (other === null || isNewer(versionOf(version), versionOf(other)));
  const returned = responses.find(({ ok }) => !ok) ?? responses.reduce((newest, each) => (hasNewerValue(each, newest) ? each : newest));
  const startMs = Math.min(...responses.map((each) => each.startMs));
  const asked = responses.length > 1 && { asked: responses.map(({ node = '' }) => node) };
  return { ...returned, ...asked, startMs, endMs: Math.max(...responses.map((each) => each.endMs)) };
}
