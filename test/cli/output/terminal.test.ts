/** The wrapping of messages. */
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { printText } from '../../../src/cli/output/terminal.ts';

test.each([
  'kill -CONT 21; kill 20 21',
  'podman compose restart n3',
  'podman-compose restart n3',
  'systemctl --user start podman.socket',
  'REPLICAOF NO ONE',
  'CONFIG SET appendonly yes',
])('the quoted command %s stays in one line, so that it can be copied', (command) => {
  const stream = new PassThrough();
  printText(stream as unknown as NodeJS.WriteStream, `${'word '.repeat(13)}\`${command}\` ends it`, { width: 80 });
  expect(`${stream.read()}`.split('\n')[1]).toBe(`\`${command}\` ends it`);
});
