/**
 * Renews the charts of the manual, by running the commands that the manual gives for them.
 *
 *   npm run build:charts [NAME…]
 *
 * All charts take about twelve minutes, and need PostgreSQL and Redis. The machine must be idle, because a run with an unreliable mean
 * stops the script. README.md's table and docs/report.png show the same run as `latency-vs-quorum`, so renew them with that chart.
 */
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { packageRoot } from '#entry';

interface ManualChart {
  /** The words after `kvctl`. */
  readonly command: string;
  /** The name of the chart in the run folder. */
  readonly chart: string;
}

/** By the name of the picture in docs/. */
const CHARTS: Readonly<Record<string, ManualChart>> = {
  'latency-vs-quorum': { command: 'bench --quorums 1-5', chart: 'latency-vs-quorum' },
  series: { command: 'bench --quorums 1-5 --runs 5', chart: 'latency-vs-quorum' },
  engines: { command: 'bench --engine kvctl,postgres,redis --quorums 1-5', chart: 'latency-vs-quorum' },
  'loss-vs-latency': { command: 'bench --durability --quorums 0-5', chart: 'loss-vs-latency' },
  timeline: { command: 'run my-sweep.yaml', chart: 'timeline' },
  'replica-reads': { command: 'run replica-reads', chart: 'timeline' },
  'read-quorum': { command: 'run read-quorum', chart: 'share-vs-quorum' },
  'monotonic-reads': { command: 'run monotonic-reads', chart: 'reads_backwards_share-vs-read_from' },
};

const DOCS = join(packageRoot, 'docs');

/** Saves the scenario that the guide tells its reader to save. */
function saveGuideScenario(directory: string): void {
  const [, text] = /`my-sweep\.yaml`:\n\n```yaml\n(.*?)^```/ms.exec(readFileSync(join(DOCS, 'scenarios.md'), 'utf8')) ?? [];
  if (text === undefined) throw new Error('docs/scenarios.md no longer has the file my-sweep.yaml');
  writeFileSync(join(directory, 'my-sweep.yaml'), text);
}

async function render(name: string, { command, chart }: ManualChart): Promise<void> {
  // In its own home and directory, the command finds no running cluster.
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-charts-'));
  try {
    saveGuideScenario(directory);
    const words = [join(packageRoot, 'bin', 'kvctl'), ...command.split(' '), '--out', 'run'];
    const env = { KVCTL_HOME: join(directory, 'home'), KVCTL_NAME: '', KVCTL_LEADER: '' };
    await execa(process.execPath, words, { cwd: directory, env, stdio: 'inherit' });
    copyFileSync(join(directory, 'run', 'charts', `${chart}.png`), join(DOCS, `${name}.png`));
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

const typed = process.argv.slice(2);
const unknown = typed.find((name) => !Object.hasOwn(CHARTS, name));
if (unknown !== undefined) {
  console.error(`expected names among ${Object.keys(CHARTS).join(', ')}, got ${JSON.stringify(unknown)}`);
  process.exit(2);
}
for (const [name, chart] of Object.entries(CHARTS)) if (typed.length === 0 || typed.includes(name)) await render(name, chart);
