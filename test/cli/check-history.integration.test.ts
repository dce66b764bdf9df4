import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { PAGE_BEGIN } from '../../src/bench/report/formats/html.ts';
import { Prng } from '../../src/lib/prng.ts';
import { sharedHome } from '../e2e/home-per-test.ts';
import { randomHistory } from '../history/histories.ts';
import { historyLines } from '../perf/history-lines.ts';
import { runHere } from './here.ts';

const home = sharedHome();

const testdata = (name: string): string => fileURLToPath(new URL(`../history/testdata/${name}.ndjson`, import.meta.url));
const there = (name: string): string => join(home.path, name);

describe('check-history', () => {
  test('that fails leaves the page of an earlier one', async () => {
    const page = there('page.html');
    const old = `${PAGE_BEGIN}the old page`;
    writeFileSync(page, old);
    writeFileSync(there('bad.ndjson'), '{"type":"invoke"}\n');
    expect(await runHere(home, ['check-history', there('bad.ndjson'), '--html', page])).toMatchObject({ exitCode: 2 });
    expect(readFileSync(page, 'utf8')).toBe(old);
  });

  test.each(['ok', 'fail', 'info'])('is inconclusive unless a write was acknowledged, if the only write ends with %s', async (type) => {
    const read = { process: 1, f: 'read', key: 'a', value: null };
    const write = { process: 0, f: 'write', key: 'a', value: 1 };
    const events = [
      { ...read, type: 'invoke' },
      { ...read, type: 'ok' },
      { ...write, type: 'invoke' },
      { ...write, type },
    ];
    writeFileSync(there('writes.json'), JSON.stringify(events));
    const { exitCode, stdout } = await runHere(home, ['check-history', there('writes.json')]);
    expect([exitCode, /no\s+acknowledged\s+write/.test(stdout)]).toEqual(type === 'ok' ? [0, false] : [5, true]);
  });

  test('reads a JSON array as it reads a line for each event', async () => {
    writeFileSync(there('list.json'), ` [${readFileSync(testdata('late-write-bad'), 'utf8').trim().replaceAll('\n', ',\n')}]`);
    const { stdout } = await runHere(home, ['check-history', testdata('late-write-bad')]);
    expect(await runHere(home, ['check-history', there('list.json')])).toMatchObject({ exitCode: 3, stdout });
  });

  test('of the sample history finds what docs/histories.md shows of it', async () => {
    const page = readFileSync(new URL('../../docs/histories.md', import.meta.url), 'utf8');
    const [, shown = ''] = /^\$ kvctl check-history docs\/stale-read[.]ndjson\n(.*?)```/ms.exec(page) ?? [];
    const parts = shown.split('…\n');
    const sample = fileURLToPath(new URL('../../docs/stale-read.ndjson', import.meta.url));
    const { stdout, exitCode } = await runHere(home, ['check-history', sample, '-q']);
    expect(exitCode).toBe(3);
    expect(parts.length).toBeGreaterThan(1);
    expect(parts.filter((part) => !stdout.includes(part))).toEqual([]);
  });

  test('of a history that cannot be judged in time says unknown, and ends with 5', async () => {
    const ran = await runHere(home, ['check-history', writeHardHistory(), '--timeout', '1ms']);
    expect(ran.exitCode).toBe(5);
    expect(ran.stdout).toMatch(/key "hard" is unknown: not decided in the time given \(\d+ steps of the search\)/);
    expect(ran.stdout).toMatch(/unknown: linearizability of 1 of the keys is not decided: .*\(5000 operations on 1 key\)\n$/);
  });

  test("reads Jepsen's history.edn, and names its assumptions, the ignored fields and the fault, also in the page", async () => {
    const events = [
      '{:type :invoke, :f :write, :value 1, :process 0}',
      '{:type :ok, :f :write, :value 1, :process 0, :attempt 2}',
      '{:type :info, :f :start-partition, :value nil, :process :nemesis}',
      '{:type :invoke, :f :read, :value nil, :process 1}',
      '{:type :ok, :f :read, :value nil, :process 1}',
    ];
    writeFileSync(there('history.edn'), events.join('\n'));
    const ran = await runHere(home, ['check-history', there('history.edn'), '--only', 'linearizability', '--html', there('edn.html')]);
    expect(ran.exitCode).toBe(3);
    expect(ran.marked).toMatchInlineSnapshot(`
      "! checking history.edn
      ! no "time": events happened in the order of the file
      ! no "key": all operations use one key, shown as "register"
      ! warning: ignored field: "attempt"
      Client 1 read null from key "register" after that value was replaced.

      check            verdict    keys ok  violated  unknown  not applicable
      linearizability  violation        0         1        0               0

      key "register" is not linearizable: its 2 operations show it
        the key must have held null from the beginning to line 4, but 1 in between (lines 1 to 2)
        last event of the nemesis before it: start-partition (line 3)

        line 1  client 0  write 1    |-----|
        line 4  client 1  read null              |-----|

      violation: the history fails the check linearizability (2 operations on 1 key)
      "
    `);
    const page = readFileSync(there('edn.html'), 'utf8');
    for (const text of ['Ignored field: ', 'events happened in the order of the file', 'before it: start-partition (line 3)'])
      expect(page).toContain(text);
  });

  test('writes a page', async () => {
    const ran = await runHere(home, ['check-history', testdata('two-keys-bad'), '-q', '--html', there('page.html')]);
    expect(ran).toMatchObject({ exitCode: 3, stderr: '' });
    expect(readFileSync(there('page.html'), 'utf8')).toContain('kvctl check-history two-keys-bad.ndjson</p>');
  });

  test('Ctrl-C ends it in the middle of its judging', async () => {
    const child = home.start(['check-history', writeHardHistory(), '--timeout', '10m', '--only', 'linearizability']);
    await new Promise<void>((resolve) => child.stderr?.once('data', () => resolve()));
    child.kill('SIGINT');
    const exitCode = await new Promise((resolve) => child.once('close', resolve));
    expect(exitCode).toBe(105);
  });
});

/** Returns the path of a history that takes very long to decide. */
function writeHardHistory(): string {
  const shape = { operations: 5_000, clients: 60, reads: 0.3, cas: 0.3, unknown: 0.3, wrong: 0.01, values: 4 };
  writeFileSync(there('hard.ndjson'), historyLines(randomHistory(shape, new Prng(1), 'hard')).join('\n'));
  return there('hard.ndjson');
}
