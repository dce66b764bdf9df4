/**
 * Plays of three nodes within this process (see api-play.ts). `start n1 A=1 B=` starts one with further variables, and without the empty ones.
 * `log n1 TEXT` shows the message of each line of its log that has the text.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { onTestFinished, test, vi } from 'vitest';
import { expectApiPlay } from '../../support/api-play.ts';
import { type NodeHere, startNodeHere } from '../../support/nodes-here.ts';
import { wordsOf } from '../../support/play.ts';
import { RealCluster, RealNode, TOKEN } from '../../support/real-node.ts';

/** Returns the lines that the nodes write to stdout until the end of the test. */
function overhearLog(): readonly string[] {
  const lines: string[] = [];
  const { writeSync } = fs;
  const spy = vi.spyOn(fs, 'writeSync').mockImplementation((file, ...rest) => {
    if (file !== 1) return writeSync(file, ...rest);
    lines.push(`${rest[0]}`);
    return rest[0].length;
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return lines;
}

test.each(['leaders (failure 37)', 'majority (failures 32, 34)', 'names (failure 182)', 'reads'])(
  '%s',
  { timeout: 120_000 },
  async (title) => {
    const log = overhearLog();
    const cluster = await RealCluster.plan({ followers: 2, quorum: 1, environment: { LOG_LEVEL: 'info' } });
    const { nodes, directory } = cluster;
    const running = new Map<string, NodeHere>();
    const stop = async (id: string) => {
      await running.get(id)?.stop();
      running.delete(id);
    };
    onTestFinished(async () => {
      await Promise.all([...running.keys()].map(stop));
      await cluster[Symbol.asyncDispose]();
    });
    const start = async (ids: string, rest: string) => {
      const placed = nodes.reduce((text, { id, url }) => text.replace(`http://${id}`, url), rest.replace('DIRECTORY', directory));
      const more = Object.fromEntries(wordsOf(placed).map((word) => word.split(/=(.*)/, 2)));
      for (const node of nodes.filter(({ id }) => ids.includes(id))) {
        await stop(node.id);
        const variables = Object.entries<string>({ ...node.environment, ...more }).filter(([, value]) => value !== '');
        running.set(node.id, await startNodeHere(new RealNode(Object.fromEntries(variables))));
        await node.reaches('answers', () => true);
      }
    };
    const verbs = {
      start,
      stop,
      ready: () => cluster.isReady(),
      log: async (id: string, text: string) =>
        log.flatMap((line) => (line.includes(`"node":"${id}"`) && line.includes(text) ? JSON.parse(line).msg : [])).join('\n'),
      spoil: async (id: string, file: string) => void fs.mkdirSync(join(directory, id, file)),
    };
    const unsteady = [new RegExp(directory, 'g'), /(?<=EISDIR)[^"]*/g];
    await expectApiPlay(`test/store/node/plays/${title.split(' ')[0]}.txt`, { nodes, token: TOKEN, verbs, unsteady });
  },
);
