/**
 * The queries for which a gateway accepts more than a node, because released programs send them: any prefix, any value of a flag of
 * `/dump`, and any limit of the trace, which has no pages here.
 */
import { parseQuery } from '../../store/api/query.ts';
import * as node from '../../store/node/routes/parameters.ts';

export function parseListOptions(query: string): ReturnType<typeof node.parseListOptions> {
  return node.parseListOptions(query, Number.POSITIVE_INFINITY);
}

export function parseDumpOptions(query: string): ReturnType<typeof node.parseDumpOptions> {
  const { tombstones = '', rows = '' } = parseQuery(query, ['tombstones', 'rows']);
  return { hasTombstones: node.ON.includes(tombstones), hasRows: !node.OFF.includes(rows) };
}

export function parseTraceOptions(query: string): ReturnType<typeof node.parseTraceOptions> {
  const { limit: _, ...others } = parseQuery(query, ['since', 'limit', 'stride']);
  return node.parseTraceOptions(`${new URLSearchParams(others)}`);
}
