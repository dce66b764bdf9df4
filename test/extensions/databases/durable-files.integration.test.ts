/** The gateway's files survive a power failure. strace shows the system calls that ensure it. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const moduleOf = (name: string): string =>
  JSON.stringify(new URL(`../../../src/extensions/databases/engines/gateway/${name}`, import.meta.url).href);
const [TRACER, ...TRACE] = ['strace', '-qq', '-y', '-e', 'trace=fsync,/^rename'] as const;
const canTrace = spawnSync(TRACER, [...TRACE, 'true']).status === 0;

test('each file is synced before its rename, and its directory afterwards', (context) => {
  context.skip(!canTrace, 'needs strace, and the right to trace');
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'durable-')));
  const script = `
    const { openRecords } = await import(${moduleOf('records.ts')});
    const { EarlierQuorums } = await import(${moduleOf('quorum.ts')});
    const { Gaps } = await import(${moduleOf('../../mariadb/gaps.ts')});
    const records = openRecords('term.json', 2, 1);
    records.term.save({ primary: 1, epoch: 2 });
    new Gaps('.').nextAfter(7, 1);
    new EarlierQuorums(records.quorums, 1).willUse(0);`;
  const { stderr } = spawnSync(TRACER, [...TRACE, process.execPath, '--input-type=module', '-e', script], {
    cwd: directory,
    encoding: 'utf8',
  });
  const calls = stderr.split('\n').flatMap((line) => {
    if (line.startsWith('fsync')) return line.includes(`<${directory}>`) ? 'sync directory' : 'sync file';
    return line.startsWith('rename') ? `rename to ${line.split('"')[3]}` : [];
  });
  const files = ['term.json', 'promoted', 'gaps.json', 'quorums.json'];
  expect(calls, stderr).toEqual(files.flatMap((file) => ['sync file', `rename to ${file}`, 'sync directory']));
});
