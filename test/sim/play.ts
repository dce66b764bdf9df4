/**
 * A run as a play: one line per thing that happened, one column per node, the last lines before the end. For people; nothing reads it.
 */

import type { Ms } from '../../src/lib/units.ts';
import type { Effect, Input } from '../../src/store/core/message.ts';
import { formatVersion } from '../../src/store/core/version.ts';
import { formatAnswer, formatEffect, formatRecords, formatRequest } from '../support/core-text.ts';
import type { Frame } from './disk.ts';
import type { LifeEvent, Observer } from './observer.ts';
import type { ClusterView, SimNode } from './sim-node.ts';

interface Line {
  readonly at: Ms;
  /** Null: of no node, or of all. */
  readonly node: number | null;
  text: string;
}

export class Play implements Observer {
  readonly #lines: Line[] = [];
  /** Events of no node, or of all of them. */
  readonly #said: Line[] = [];
  #isCut = false;
  readonly #kept: number;
  #cluster: ClusterView | null = null;

  /** Keeps the last `kept` lines. */
  constructor(kept: number) {
    this.#kept = kept;
  }

  watches(cluster: ClusterView): void {
    this.#cluster = cluster;
  }

  input(node: SimNode, input: Input): void {
    const text = sayInput(input);
    if (text !== null) this.#tell(node, text);
  }

  effect(node: SimNode, effect: Effect): void {
    const text = sayEffect(node, effect);
    if (text !== null) this.#tell(node, text);
  }

  kept(node: SimNode, { commit }: Frame, isLate: boolean): void {
    const what = commit.t === 'saveHard' ? `promise ${commit.state.promisedEpoch}` : formatRecords(commit.records);
    const watermark = commit.t === 'persist' && commit.position !== undefined ? ` w=${formatVersion(commit.position.watermark)}` : '';
    const back =
      commit.t === 'persist'
        ? (commit.replacements ?? []).map(({ rolledBack: { key, version } }) => ` -${key}@${formatVersion(version)}`)
        : [];
    this.#tell(node, `disk: ${what}${back.join('')}${watermark}${isLate ? ' (unheard)' : ''}`);
  }

  lost(node: SimNode, { commit }: Frame): void {
    this.#tell(node, `disk lost ${commit.t === 'saveHard' ? 'a promise' : formatRecords(commit.records)}`);
  }

  lived(node: SimNode, what: LifeEvent): void {
    this.#tell(node, `*** ${what}`);
  }

  said(text: string): void {
    const line = { at: this.#cluster?.now ?? 0, node: null, text };
    this.#said.push(line);
    this.#push(line);
  }

  /** The lines as a table; a line without a node fills the whole row. Faults that came long before are told first. */
  render(nodes: number, width = 26): string {
    const head = `${'ms'.padStart(10)}  ${Array.from({ length: nodes }, (_, i) => `n${i + 1}`.padEnd(width)).join('')}`.trimEnd();
    const lines = this.#lines.slice(-this.#kept);
    const first = lines[0];
    const before = first === undefined ? [] : this.#said.filter((line) => !lines.includes(line) && line.at <= first.at).slice(-this.#kept);
    const rows = [...before, ...lines].map(({ at, node, text }) => {
      const time = at.toFixed(2).padStart(10);
      return node === null ? `${time}  -- ${text} --` : `${time}  ${' '.repeat(node * width)}${text}`;
    });
    if (this.#isCut) rows.splice(before.length, 0, '       ...');
    return [head, ...rows].join('\n');
  }

  #tell(node: SimNode, text: string): void {
    this.#push({ at: this.#cluster?.now ?? 0, node: node.index, text });
  }

  #push(line: Line): void {
    this.#lines.push(line);
    if (this.#lines.length <= this.#kept) return;
    this.#isCut = true;
    // Not every time, because it moves them all.
    if (this.#lines.length > this.#kept * 2) this.#lines.splice(0, this.#kept);
  }
}

function sayInput(input: Input): string | null {
  switch (input.t) {
    case 'put':
      return `put ${input.key}=${input.value ?? 'deleted'}${input.quorum === null ? '' : ` need ${input.quorum}`}`;
    case 'read':
      return `read ${input.key}`;
    case 'request':
      return `< ${formatRequest(input.message)} (${input.message.from})`;
    case 'answer':
      return `< ${formatAnswer(input.message)}`;
    case 'failed':
      return `< call ${input.reason}`;
    case 'storeFailed':
      return 'disk: failed';
    case 'promote':
      return `promote?${input.isForced ? ' forced' : ''}${input.gathers ? '' : ' alone'}${input.isDryRun ? ' dry run' : ''}`;
    case 'setQuorum':
      return `quorum ${input.quorum}?${input.isForced ? ' forced' : ''}`;
    default:
      return null;
  }
}

/** What is stored is told when it is on the disk. */
function sayEffect(node: SimNode, effect: Effect): string | null {
  if (effect.t === 'persist' || effect.t === 'saveHard') return null;
  if (effect.t === 'send') return `> ${effect.to} ${formatRequest(effect.message)}`;
  return effect.t === 'respond' ? `> ${formatAnswer(effect.message)}` : formatEffect(node, effect, null);
}
