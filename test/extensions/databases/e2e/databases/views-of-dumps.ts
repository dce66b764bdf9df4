/** Holds the tables of `status`, `get --node all` and `parity` against the dumps of kvctl's own nodes. */
import { expect } from 'vitest';
import { type ObservedNode, observe } from '../../../../../src/cluster/state/observe.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { runHere } from '../../../../cli/here.ts';
import type { Home } from '../../../../cli/kvctl.ts';

interface Dump {
  readonly watermark: string;
  /** By key. */
  readonly versions: ReadonlyMap<string, string>;
}

async function dumpOf({ node }: ObservedNode): Promise<Dump> {
  const response = await fetch(`${node.url}/dump`);
  const lines = (await response.text()).trim().split('\n');
  const [header, ...rows] = lines.map((line) => JSON.parse(line));
  return { watermark: header.watermark, versions: new Map(rows.map(({ key, version }) => [key, version])) };
}

/** Returns the cells of the command's first table, by node and heading. */
async function tableOf(home: Home, line: string): Promise<Map<string, Record<string, string | undefined>>> {
  const { stdout } = await runHere(home, line.split(' '));
  const lines = stdout.split('\n\n')[0]?.match(/^n(?:ode|\d+) {2}.*/gm) ?? [];
  const [headings = [], ...rows] = lines.map((each) => each.split(/ {2,}/));
  return new Map(rows.map((cells) => [cells[0] as string, Object.fromEntries(headings.map((name, index) => [name, cells[index]]))]));
}

/** Only reads. It may fail while a write is on its way, so poll it. */
export async function expectViewsOfDumps(home: Home, key: string): Promise<void> {
  const nodes = observe(loadState('default', home.path));
  const status = await tableOf(home, 'status');
  const copies = await tableOf(home, `get ${key} --node all`);
  // Without a leader, this table has no rows.
  const parity = await tableOf(home, 'parity');
  const leader = parity.size === 0 ? undefined : nodes.find(({ node }) => !parity.has(node.id));
  for (const observed of nodes) {
    const { id } = observed.node;
    if (observed.state !== 'running') {
      const word = observed.state === 'stopped' ? 'down' : 'paused';
      expect(status.get(id)).toMatchObject({ state: word, version: '-' });
      expect(copies.get(id)).toMatchObject({ status: word });
      if (parity.has(id)) expect(parity.get(id)).toMatchObject({ status: word });
      continue;
    }
    const { watermark, versions } = await dumpOf(observed);
    expect(status.get(id)).toMatchObject({ version: watermark });
    const isCandidate = status.get(id)?.['role'] === 'candidate';
    const shownVersions = copies.get(id)?.['version']?.match(/\d+\.\d+/g);
    if (!isCandidate) expect(shownVersions?.at(-1), `${key} on ${id}`).toBe(versions.get(key));
    if (leader === undefined || observed === leader) continue;
    const ofLeader = await dumpOf(leader);
    const differing = [...ofLeader.versions].filter(([name, version]) => versions.get(name) !== version);
    const missing = differing.filter(([name]) => !versions.has(name)).length;
    expect(parity.get(id)).toMatchObject({ missing: `${missing}`, stale: `${differing.length - missing}` });
  }
}
