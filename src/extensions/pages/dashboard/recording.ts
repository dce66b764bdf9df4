/**
 * Keeps the last minutes of the dashboard's stream, and puts them into a page that replays them. Each write is kept once, in its
 * last state.
 */

import type { Ms } from '../../../lib/units.ts';
import type { DashboardLine, ShownRefusal, ShownWrite } from '../model/dashboard-protocol.ts';

const KEPT_MS: Ms = 5 * 60_000;
/** Enough for five minutes with 100 writes a second, which are all that a page is told of; so the file never grows beyond some 15 MB. */
const KEPT_WRITES = 30_000;

export class Recording {
  #lines: DashboardLine[] = [];
  readonly #writes = new Map<string, ShownWrite>();
  #refused: ShownRefusal[] = [];
  /** The time of the newest line; null before the first one. */
  #endMs: Ms | null = null;

  add(lines: readonly DashboardLine[]): void {
    for (const line of lines) {
      if (line.kind === 'writes') {
        for (const write of line.writes) this.#writes.set(write.version, write);
        this.#refused.push(...line.refused);
      } else if (line.kind !== 'time' && line.kind !== 'lesson') this.#lines.push(line);
    }
    const last = lines.at(-1);
    if (last === undefined) return;
    this.#endMs = last.atMs;
    this.#forgetBefore(last.atMs - KEPT_MS);
  }

  /** Returns all lines, the oldest first. */
  get lines(): readonly DashboardLine[] {
    const writes = [...this.#writes.values()].map(
      (write): DashboardLine => ({ kind: 'writes', atMs: write.atMs, writes: [write], refused: [] }),
    );
    const refused = this.#refused.map((write): DashboardLine => ({ kind: 'writes', atMs: write.atMs, writes: [], refused: [write] }));
    // A write stands at its beginning, but its acks and its loss come later.
    const end: DashboardLine[] = this.#endMs === null ? [] : [{ kind: 'time', atMs: this.#endMs }];
    return [...this.#lines, ...writes, ...refused, ...end].sort((a, b) => a.atMs - b.atMs);
  }

  /** @param playground the page of `kvctl playground` */
  pageOf(playground: string): string {
    // No text of a key or a node can end the element.
    const data = JSON.stringify(this.lines).replaceAll('<', '\\u003c');
    return playground
      .replace(/<title>.*<\/title>/, '<title>Recording of a replicated database</title>')
      .replace(/^ *<meta (?:name="(?:description|twitter:card)"|property="og:[a-z]+").*>\n/gm, '')
      .replace('<main id="page">', () => `<script type="application/json" id="recording">${data}</script>\n    <main id="page">`);
  }

  #forgetBefore(fromMs: Ms): void {
    // The cluster as it was when the recording begins is kept, however old it is.
    const first = this.#lines.findLastIndex(({ kind, atMs }) => kind === 'cluster' && atMs <= fromMs);
    if (first > 0) this.#lines = this.#lines.slice(first);
    this.#refused = this.#refused.filter(({ atMs }) => atMs >= fromMs).slice(-KEPT_WRITES);
    for (const [version, { atMs }] of this.#writes) {
      if (atMs >= fromMs && this.#writes.size <= KEPT_WRITES) break;
      this.#writes.delete(version);
    }
  }
}
