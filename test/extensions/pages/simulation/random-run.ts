/** A run of random clicks, and what the nodes have stored at its end: one line for each key, like the table of the page. */

import { PlaygroundSession } from '../../../../src/extensions/pages/simulation/session.ts';
import { parseRun, type VirtualRun } from '../../../../src/extensions/pages/simulation/session-text.ts';
import { Prng } from '../../../../src/lib/prng.ts';

export function randomRun(seed: number): string {
  const prng = new Prng(seed);
  const pick = <T>(...values: readonly T[]): T => values[prng.int(values.length)] as T;
  const followers = 1 + prng.int(5);
  const node = () => `n${1 + prng.int(followers + 1)}`;
  const lines = [
    `followers=${followers} quorum=${prng.int(followers + 1)} delay=${pick('0', '0-400', 'exponential:50', 'lognormal:20,1')} failover=${pick(0, 500)} rate=${pick(5, 40)} seed=${seed} until=3000`,
  ];
  for (let atMs = 200; atMs < 2_500; atMs += prng.int(500)) {
    const command = pick(
      () => `${pick('kill', 'restart', 'restart', 'pause', 'resume', 'partition', 'heal', 'heal')} ${node()}`,
      () => `promote ${node()}${pick('', ' --force')}`,
      () => `quorum ${prng.int(followers + 1)}`,
      () => `network --delay ${pick('0', '0-200', 'exponential:20')}${pick('', ` --node ${node()}`)}`,
      () => 'put',
    );
    lines.push(`${atMs} ${command()}`);
  }
  return lines.join('\n');
}

export function readRun(text: string): VirtualRun {
  const run = parseRun(text);
  if (!run.ok) throw new Error(run.message);
  return run.value;
}

/** Returns the session at the end of the run. `cut` says how far to go from a moment at once. */
export function play({ settings, actions, untilMs }: VirtualRun, cut: () => number = () => untilMs): PlaygroundSession {
  const session = new PlaygroundSession(settings, actions);
  while (session.now < untilMs) session.advanceTo(Math.min(untilMs, session.now + cut()));
  return session;
}

export function storedIn({ cluster }: PlaygroundSession): string {
  const { nodes } = cluster.core;
  const keys = new Set(nodes.flatMap(({ store }) => [...store.dump({ tombstones: false }).rows()].map(({ key }) => key)));
  return [...keys]
    .sort()
    .map((key) => [key, ...nodes.map(({ store }) => store.get(key)?.value ?? '–')].join(' '))
    .join('\n');
}
