/** The options that describe other people's servers which are already running: their addresses, and how to stop them. */

import { flagOf, parsedBy, usage } from '../../../cli/options/parsers.ts';
import type { RemoteAddress } from '../../../cluster/inspect/cluster-ref.ts';
import type { Distribution } from '../../../lib/distribution.ts';
import { parseOrigin } from '../../../lib/origin.ts';
import { fail, ok, type Result } from '../../../lib/result.ts';
import { NODE_NAME, shellControl } from '../labs/control.ts';
import type { LabNode, NodeControl, RunningServers } from '../labs/servers.ts';

export interface ServerFlags {
  readonly leaderName?: string;
  readonly follower?: readonly LabNode[];
  readonly stopCmd?: string;
  readonly startCmd?: string;
  readonly delay?: Distribution;
  readonly quorum?: number;
  readonly otherFollowers?: number;
  readonly durable?: boolean;
}

/** Returns the servers that the options describe. Throws `usage`. */
export function runningServers(options: ServerFlags, remote: RemoteAddress): RunningServers {
  const leader = { name: options.leaderName ?? new URL(remote.url).host, url: remote.url };
  const { follower: followers = [], quorum = null } = options;
  assertDistinct([leader, ...followers]);
  if (quorum !== null && followers.length === 0) {
    throw usage(`expected --follower URL, ... beside --quorum ${quorum}, got none`);
  }
  if (quorum !== null && quorum > followers.length) {
    throw usage(`expected a --quorum of at most ${followers.length}, the number of followers, got ${quorum}`);
  }
  return {
    leader,
    followers,
    quorum,
    otherFollowerCount: options.otherFollowers ?? null,
    delay: options.delay ?? null,
    isDurable: options.durable ?? false,
    control: shellControlOf(options),
  };
}

/** Throws `usage` for options that only apply to running servers. A submission's Compose file has this information. */
export function refuseServerOptions(options: ServerFlags): void {
  const given = (['leaderName', 'follower', 'stopCmd', 'startCmd', 'quorum', 'otherFollowers'] as const).find(
    (name) => options[name] !== undefined,
  );
  if (given !== undefined) throw usage(`expected --leader URL beside ${flagOf(given)}, got none`);
}

/** Parses a name that can safely be part of a shell command. */
export function parseNodeName(text: string): Result<string> {
  return NODE_NAME.test(text)
    ? ok(text)
    : fail(`expected a name of letters, digits, dots, dashes, colons and underscores, got ${JSON.stringify(text)}`);
}

/** Parses `http://127.0.0.1:8000`, `127.0.0.1:8000`, `8000` or `n2=http://…`. A host alone is one, too. */
function parsePeer(text: string): Result<LabNode> {
  const [, given, rest] = /^(?:([^=/?#]*)=)?(.*)$/s.exec(text) as unknown as [string, string | undefined, string];
  const isHost = /^(?!\d+$)[\w.-]+$/.test(rest);
  const origin = parseOrigin(isHost ? `http://${rest}` : rest);
  if (!origin.ok) return fail(`${origin.message} (with a name before it if you like: n2=http://127.0.0.1:8001)`);
  const named = parseNodeName(given ?? new URL(origin.value).host);
  return named.ok ? ok({ name: named.value, url: origin.value }) : named;
}

export function parsePeers(text: string): Result<LabNode[]> {
  const peers: LabNode[] = [];
  for (const part of text.split(',')) {
    const parsed = parsePeer(part.trim());
    if (!parsed.ok) return parsed;
    peers.push(parsed.value);
  }
  return ok(peers);
}

/** Collects the values of `--follower`. */
export function collectPeers(text: string, before: readonly LabNode[] = []): readonly LabNode[] {
  return [...before, ...parsedBy(parsePeers)(text)];
}

function shellControlOf({ stopCmd, startCmd }: ServerFlags): NodeControl | null {
  if (stopCmd === undefined && startCmd === undefined) return null;
  for (const [name, line] of [
    ['--stop-cmd', stopCmd],
    ['--start-cmd', startCmd],
  ] as const) {
    if (line === undefined)
      throw usage(`expected --stop-cmd and --start-cmd together, got no ${name}: what is stopped must be started again`);
    if (!line.includes('{node}')) throw usage(`expected {node} in ${name}, like 'docker stop {node}', got ${JSON.stringify(line)}`);
  }
  return shellControl(stopCmd as string, startCmd as string);
}

function assertDistinct(peers: readonly LabNode[]): void {
  for (const field of ['name', 'url'] as const) {
    const seen = new Set<string>();
    for (const peer of peers) {
      // Two names of this machine would count as two nodes. Then the leader would also be graded as a follower.
      const same = peer[field].replace(/\/\/(localhost|\[::1\])(?=[:/]|$)/, '//127.0.0.1');
      if (seen.has(same)) throw usage(`expected different nodes, got ${peer[field]} twice`);
      seen.add(same);
    }
  }
}
