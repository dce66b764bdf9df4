/** The state files and the smaller files that released commits stored keep their meaning. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readBackup } from '../../src/cluster/admin/backup-store.ts';
import type { Cluster } from '../../src/cluster/inspect/cluster-ref.ts';
import { tableOf } from '../../src/cluster/spec/network-table.ts';
import { encodeLinks } from '../../src/cluster/spec/runtime-settings.ts';
import type { NodeState } from '../../src/cluster/state/cluster-state.ts';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { loadState } from '../../src/cluster/state/state-file.ts';
import { thisProcess } from '../../src/io/process.ts';
import { Home } from '../cli/kvctl.ts';

const testdata = fileURLToPath(new URL('testdata', import.meta.url));

const OVERRIDES = { seed: 1, links: { n1: { delay: '300' }, n2: { delay: '300' }, n3: { delay: '300' } } };

test.each([
  { sample: 'b4417dc', protocol: 1, overrides: { links: {} }, quorums: [0, 1, 2], behind: ['n1', 'n2', 'n3'] },
  { sample: 'b76411a', protocol: 1, overrides: OVERRIDES, quorums: [0, 1, 2], behind: undefined },
  { sample: 'format-2', protocol: 2, overrides: OVERRIDES, quorums: [2], behind: undefined },
])(
  "the state file that a killed benchmark of $sample left has the user's settings, and is not changed by reading",
  ({ sample, protocol, ...expected }) => {
    using home = new Home();
    const paths = clusterPaths('default', home.path);
    const text = readFileSync(join(testdata, 'state', `${sample}.json`), 'utf8');
    const { token, run, nodes, asked, created_at } = JSON.parse(text);
    mkdirSync(paths.directory, { recursive: true });
    writeFileSync(paths.stateFile, text);
    const state = loadState('default', home.path);
    expect(state).toMatchObject({ schema_version: 2, protocol, token, asked, created_at, spec: { followers: 2, quorum: 1, seed: 1 } });
    expect(encodeLinks(tableOf(state).links)).toEqual({
      n1: { delay: '1', loss: 0 },
      n2: { delay: '1', loss: 0 },
      n3: { delay: '7', loss: 0 },
    });
    expect(state.nodes).toMatchObject(nodes.map(({ id, url, pid, start_time }: NodeState) => ({ id, url, pid, start_time })));
    const { pid, start_time, watchdog } = run;
    expect(state.run).toEqual({ pid, start_time, watchdog, quorum: 1, benchmark_quorums: expected.quorums, overrides: expected.overrides });
    expect(state.behind).toEqual(expected.behind);
    expect(readFileSync(paths.stateFile, 'utf8')).toBe(text);
  },
);

test.each(['508242e', 'format-2'])('the backup of a remote cluster that a benchmark of %s wrote is found, and has its settings', (name) => {
  const file = 'c41f1b928c5d90ec.json';
  const sample = JSON.parse(readFileSync(join(testdata, 'backups', `${name}.json`), 'utf8'));
  using home = new Home();
  // A backup counts only while its benchmark runs, so this process takes its place.
  mkdirSync(join(home.path, 'backups'));
  writeFileSync(join(home.path, 'backups', file), JSON.stringify({ ...sample, ...thisProcess() }));
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const cluster = { target: 'remote', name: 'remote', lineage: 'f0cb05bda4b88179', nodes: [] } as unknown as Cluster;
  expect(readBackup(cluster)).toMatchObject({
    quorum: 2,
    network: { seed: 1, links: sample.links ?? sample.network.links },
    overrides: sample.overrides ?? { links: {} },
  });
});
