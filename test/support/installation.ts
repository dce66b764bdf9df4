/** An installed kvctl outside of the checkout, which can be upgraded while its cluster runs. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { ClusterStatus } from '../../src/cluster/inspect/status.ts';
import { finished, Home, NODE } from '../cli/kvctl.ts';
import { unpack } from './packed.ts';

export class Installation implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'kvctl-upgrade-'));
  readonly root = join(this.directory, 'node_modules', 'kvctl');

  /**
   * Installs a package as the next release would be: its build has another name, and none of the files is where it was. As with npm, the new
   * directory takes the old one's place at once, so that a node which starts just then finds one or the other.
   */
  upgrade(packed: string): void {
    const [next, old] = [`${this.root}-next`, `${this.root}-old`];
    unpack(packed, next);
    const dist = join(next, 'dist');
    const pointer = join(dist, 'build.json');
    const { directory: before, ...others } = JSON.parse(readFileSync(pointer, 'utf8')) as { directory: string };
    renameSync(join(dist, before), join(dist, 'build-next'));
    writeFileSync(pointer, JSON.stringify({ ...others, directory: 'build-next' }));
    renameSync(this.root, old);
    renameSync(next, this.root);
    rmSync(old, { recursive: true });
  }

  /** Runs a command, which must succeed, and returns its document. */
  async kvctl(home: Home, line: string) {
    const args = [join(this.root, 'bin', 'kvctl'), ...line.split(' '), '-o', 'json'];
    const { exitCode, stdout, stderr } = await finished(spawn(NODE, args, { cwd: home.path, env: home.env() }));
    expect(exitCode, `${line}\n${stderr}`).toBe(0);
    return { answer: JSON.parse(stdout), stderr };
  }

  /** Installs this package, and starts a cluster, which is removed at the end of the test. */
  async startCluster(packed: string, port: number): Promise<Home> {
    const home = new Home();
    unpack(packed, this.root);
    onTestFinished(async () => {
      await this.kvctl(home, 'down --purge');
      home[Symbol.dispose]();
    });
    await this.kvctl(home, `up --followers 2 --quorum 1 --delay 0 --port ${port}`);
    return home;
  }

  /** Upgrades under a cluster of three nodes, and tries what administrators do. */
  async upgradeUnder(home: Home, packed: string): Promise<void> {
    const run = async (line: string) => (await this.kvctl(home, line)).answer;
    await run('put a 1');
    this.upgrade(packed);
    expect(await run('get a')).toMatchObject({ value: 1 });
    expect(await run('quorum 2')).toMatchObject({ write_quorum: 2, previous: 1 });
    expect(await run('network --delay 0-5')).toMatchObject({ nodes: { n2: { delay: '0-5' } } });
    await run('partition n3');
    await run('heal');
    await run('put b 2');
    await run('kill leader');
    expect(await run('promote n2')).toMatchObject({ node: 'n2', write_quorum: 2 });
    await run('restart n1');
    await run('put c 3');
    expect((await run('list')).items).toMatchObject([{ value: 1 }, { value: 2 }, { value: 3 }]);
    const status: ClusterStatus = await run('status');
    expect(status.nodes.map(({ node, state }) => [node, state])).toEqual(['n1', 'n2', 'n3'].map((id) => [id, 'running']));
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
