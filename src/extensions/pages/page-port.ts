import { integer, parsedBy } from '../../cli/options/parsers.ts';
import { fail, ok } from '../../lib/result.ts';

/**
 * The ports from 1024 on that browsers refuse to open, because other protocols use them. Source: "Port blocking" in the Fetch standard,
 * https://fetch.spec.whatwg.org/#port-blocking
 */
const BLOCKED_PORTS = [
  ...[1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697],
  10080,
];

export const pagePort = parsedBy((text) => {
  const port = integer(1_024, 65_535)(text);
  return BLOCKED_PORTS.includes(port) ? fail(`expected a port that browsers open, got ${text}, which they block`) : ok(port);
});
