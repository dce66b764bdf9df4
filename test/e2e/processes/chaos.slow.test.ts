// Runs `kvctl chaos` on real processes: the faults must take effect, the history must pass, and a node that lies must be found.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { ChaosResult, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import { listNames } from '../../../src/cluster/state/state-file.ts';
import { runHere } from '../../cli/here.ts';
import { home, homePerTest } from '../home-per-test.ts';

/** What `chaos -o json` prints. */
type Printed = ChaosResult & Pick<RunResult, 'verdict'> & { readonly parity: readonly ParityRow[] | null };

homePerTest();

const folder = () => join(home.path, 'run');
/** Only the first test starts the command as a process. */
const chaos = (args: readonly string[], env = {}) => runHere(home, [...args, '--out', folder()], { env });

/** A fixed seed, so that a failure can be repeated. Its schedule has every kind of fault, including those of the leader's disk and link. */
const SEED = '695';

test('sixteen seconds of every fault leave a linearizable history, equal replicas and no cluster', async () => {
  const ran = await home.kvctl(['chaos', '--for', '16s', '--followers', '4', '--seed', SEED, '--out', folder(), '-o', 'json']);
  // Exit code 5 means that a busy machine kept all faults of some kind from taking effect.
  expect([0, 5], `${ran.stderr}\n${ran.stdout}`).toContain(ran.exitCode);
  const result = JSON.parse(ran.stdout) as Printed;
  expect(result).toMatchObject({ judgement: { verdict: 'ok', keys: 5 }, local_reads: { violations: [] } });
  const effective = result.faults.filter((fault) => fault.took_effect);
  expect(effective.length).toBeGreaterThan(ran.exitCode === 0 ? result.faults.length / 3 : 0);
  // On a busy machine, the faults can prevent all requests of a rare kind. chaos-clients.integration.test.ts covers each kind.
  expect(result.operations.find(({ operation }) => operation === 'write')?.ok).toBeGreaterThan(0);
  expect(result.judgement?.judges.filter(({ verdict }) => verdict !== 'ok')).toEqual([]);
  expect(result.parity?.map(({ status }) => status)).toEqual(['match', 'match', 'match', 'match']);
  expect(readdirSync(folder())).toEqual(
    expect.arrayContaining(['history.ndjson', 'local-reads.ndjson', 'spec.json', 'summary.json', 'report.html', 'charts', 'logs']),
  );
  // The log contains the output of all runs of the node.
  const log = readFileSync(join(folder(), 'logs', 'n1.log'), 'utf8')
    .trimEnd()
    .split('\n');
  expect(log.filter((line) => line.includes('"msg":"listening"')).length).toBeGreaterThan(1);
  expect(listNames(home.path)).toEqual([]);
});

test('with automatic failover chaos promotes no node, and no response is wrong (failure 153)', async () => {
  const faults = 'kill,pause,partition,one-way,quorum';
  const args = ['chaos', '--for', '12s', '--followers', '4', '--failover', '300ms', '--faults', faults, '--seed', SEED, '-o', 'json'];
  const ran = await chaos(args);
  expect([0, 5], `${ran.stderr}\n${ran.stdout}`).toContain(ran.exitCode);
  expect(JSON.parse(ran.stdout)).toMatchObject({ judgement: { verdict: 'ok' }, parity: Array(4).fill({ status: 'match' }) });
  const { marks } = JSON.parse(readFileSync(join(folder(), 'summary.json'), 'utf8')) as RunResult;
  expect(marks.map(({ kind }) => kind)).toContain('takeover');
  expect(marks.map(({ kind }) => kind)).not.toContain('promote');
});

test('a leader that is replaced while the quorum is restored after the last fault does not fail the run', async () => {
  const entry = join(packageRoot, 'test', 'support', 'broken', 'refuses-first-quorum.ts');
  const args = ['chaos', '--for', '3s', '--followers', '2', '--faults', 'network', '--seed', SEED, '-o', 'json'];
  const ran = await chaos(args, { KVCTL_NODE_ENTRY: entry });
  expect([0, 5], `${ran.stderr}\n${ran.stdout}`).toContain(ran.exitCode);
  expect(JSON.parse(ran.stdout)).toMatchObject({ parity: Array(2).fill({ status: 'match' }) });
});

test('a leader whose committed reads are stale is found out: 3, with the operations that show it', async () => {
  const entry = join(packageRoot, 'test', 'support', 'broken', 'stale-reads.ts');
  const args = ['chaos', '--for', '4s', '--followers', '2', '--faults', 'network', '--seed', SEED];
  const ran = await chaos(args, { KVCTL_NODE_ENTRY: entry });
  expect(ran.exitCode, `${ran.stderr}\n${ran.stdout}`).toBe(3);
  expect(ran.stdout).toMatch(/key "key\d" is not linearizable: these \d+ of its \d+ operations show it/);
  expect(readFileSync(join(folder(), 'report.html'), 'utf8')).toContain('is not linearizable');
  expect(JSON.parse(readFileSync(join(folder(), 'outcome.json'), 'utf8'))).toMatchObject({ ending: 'complete', exit_code: 3 });
});

test('a node that ends by itself fails the run, with its log kept, though no answer was wrong', async () => {
  const entry = join(packageRoot, 'test', 'support', 'broken', 'ends-by-itself.ts');
  const args = ['chaos', '--for', '3s', '--followers', '2', '--faults', 'network', '--seed', SEED, '-o', 'json'];
  const ran = await chaos(args, { KVCTL_NODE_ENTRY: entry });
  expect(ran.exitCode, `${ran.stderr}\n${ran.stdout}`).toBe(1);
  expect(ran.stderr).toContain('expected n2 to run, but it had ended by itself');
  expect(JSON.parse(ran.stdout)).toMatchObject({ verdict: 'failed', parity: null, judgement: { verdict: 'ok' } });
  expect(readdirSync(join(folder(), 'logs'))).toEqual(['n1.log', 'n2.log', 'n3.log']);
});

test('a fault that the nodes ignore has not taken effect, though its end was seen, and the run shows nothing: 5', async () => {
  const entry = join(packageRoot, 'test', 'support', 'broken', 'ignores-orders.ts');
  const args = ['chaos', '--for', '3s', '--followers', '2', '--faults', 'slow-disk,network,quorum', '--seed', SEED, '-o', 'json'];
  const ran = await chaos(args, { KVCTL_NODE_ENTRY: entry });
  expect(ran.exitCode, `${ran.stderr}\n${ran.stdout}`).toBe(5);
  const { faults } = JSON.parse(ran.stdout) as NonNullable<RunResult['chaos']>;
  expect(new Set(faults.map(({ kind, effect }) => `${kind}: ${effect}`))).toEqual(
    new Set(['slow-disk: no effect was seen', 'network: no effect was seen', 'quorum: no effect was seen']),
  );
});
