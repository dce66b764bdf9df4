/** What nodes within this process answer to requests. requests.slow.test.ts has what a text cannot show: slow clients and large bodies. */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { parseLogLine, renderLogLine } from '../../../src/cluster/drivers/log-lines.ts';
import { needs } from '../../support/capabilities.ts';
import { assignmentsOf, command, flag, list, number, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { MEASURED, SYSTEM_ERRORS } from '../../support/datadriven/masks.ts';
import type { Fixture } from '../../support/datadriven/run.ts';
import { NodesHere } from '../../support/nodes-here.ts';
import { RawConnection } from '../../support/raw-http.ts';
import { TOKEN } from '../../support/real-node.ts';
import { httpCommands } from './http-commands.ts';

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

/** Line breaks of the body are left out, so that only `\r`, `\n` and `\xff` stand for such bytes. */
function bytesOf(body: string): Buffer {
  const escaped = body.replaceAll('\n', '').replaceAll('\\r', '\r').replaceAll('\\n', '\n');
  return Buffer.from(
    escaped.replace(/\\x(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16))),
    'latin1',
  );
}

goldenTests(import.meta, (context, file): Fixture => {
  if (file === 'stream.txt') needs(context, 'shouldUpgradeCallback of Node 24.9');
  const log = overhearLog();
  const names: Record<string, string> = { $TOKEN: TOKEN };
  let nodes: NodesHere;
  const isNative = () => nodes.cluster.leader.environment['DIALECT'] === undefined;
  const commands = {
    cluster: command({
      options: { followers: number, stopped: flag },
      rest: 'VARIABLE=VALUE',
      run: async ({ followers, stopped, rest }) => {
        nodes = await NodesHere.plan({ followers, quorum: 1, environment: { LOG_LEVEL: 'info', ...assignmentsOf(rest) } });
        const { cluster } = nodes;
        for (const { id, url } of cluster.nodes) names[`http://${id}`] = url;
        Object.assign(names, { $DIRECTORY: cluster.directory, $PORT: `${cluster.leader.port}` });
        if (!stopped) await nodes.startAll();
      },
    }),
    start: command({
      args: { ids: list },
      rest: 'VARIABLE=VALUE',
      run: async ({ ids, rest }) => {
        const variables = assignmentsOf(rest);
        try {
          for (const id of ids) await nodes.start(id, variables);
          return undefined;
        } catch (error) {
          return { status: 'not started', text: (error as Error).message };
        }
      },
    }),
    stop: command({ args: { id: text }, run: ({ id }) => nodes.stop(id) }),
    'wait-ready': command({ run: () => nodes.cluster.isReady() }),
    log: command({
      args: { id: text, part: text },
      isRead: true,
      run: ({ id, part }) => {
        const lines = log.filter((line) => line.includes(`"node":"${id}"`) && line.includes(part));
        return lines.map((line) => JSON.parse(line).msg).join('\n');
      },
    }),
    'log-of-key': command({
      args: { id: text, key: text },
      isRead: true,
      run: ({ id, key }) => {
        const lines = log.filter((line) => line.includes(`"node":"${id}"`) && line.includes(`"key":"${key}"`));
        const rendered = lines.map((line) => renderLogLine(parseLogLine(id, line)).replace(/^\S+ /, ''));
        return rendered.join('\n').replace(/after_ms=\d+/g, 'after_ms=<number>');
      },
    }),
    mkdir: command({ args: { path: text }, run: ({ path }) => fs.mkdirSync(join(nodes.cluster.directory, path)) }),
    send: command({
      options: { close: flag },
      body: 'required',
      run: async ({ close, body }) => {
        const connection = new RawConnection(nodes.cluster.leader.port).send(bytesOf(body));
        if (close) connection.socket.end();
        const answers = await connection.toEnd().finally(() => connection.close());
        const lines = answers.flatMap((answer) => [`[${answer.status} ${answer.headers.connection}]`, answer.text]);
        return [...lines, connection.rest].filter((line) => line !== '').join('\n');
      },
    }),
    ...httpCommands({ token: TOKEN, portOf: (id) => nodes.nodeOf(id).port, isNative }),
  };
  return { commands, names, masks: [...MEASURED, ...SYSTEM_ERRORS] };
});
