/**
 * The whole page as text, without a browser: the elements with their attributes, and after an arrow what a click does. `links` and
 * `chart` are the two canvases: a paragraph for each style, with the points in px. Each page after the first shows only its differences.
 */

import { type ComponentChildren, isValidElement, type VNode } from 'preact';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { columnsOf, type Matrix } from '../../../../src/extensions/pages/browser/matrix.ts';
import { type Brush, paintLinks, paintMinute } from '../../../../src/extensions/pages/browser/paint.ts';
import type { Controls, ShownWithCluster } from '../../../../src/extensions/pages/browser/shown.ts';
import { shownOf } from '../../../../src/extensions/pages/browser/shown.ts';
import { FIRST_STATE, type LessonProgress, progressOf, step } from '../../../../src/extensions/pages/browser/state.ts';
import { view } from '../../../../src/extensions/pages/browser/view.ts';
import { allLessons } from '../../../../src/extensions/pages/lesson-files.ts';
import { type Command, command, number } from '../../../support/datadriven/command.ts';
import { wholeOnce } from '../../../support/datadriven/differences.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { membersOf } from '../../../support/datadriven/values.ts';
import { expectSoundText } from '../../../support/sound-text.ts';
import { stateAt } from './minute.ts';

const WIDTH = 120;
const REM = 20;

beforeEach(() => {
  vi.stubGlobal('location', new URL('file:///home/ada/playground.html'));
  onTestFinished(() => void vi.unstubAllGlobals());
});

let calls: string[] = [];
const control = (name: string) => (arg: unknown) => {
  const text = JSON.stringify(arg) ?? '';
  calls.push(`${name} ${text.includes('currentTarget') ? '' : text}`.trim());
};
const controls = Object.fromEntries(
  ['act', 'answer', 'begin', 'tell', 'pause', 'resume', 'goTo', 'copy', 'compareWith', 'adopt'].map((name) => [name, control(name)]),
) as unknown as Controls;

/** Returns what the element's event does. */
function effectOf(handler: (event: unknown) => void): string {
  calls = [];
  handler({ currentTarget: { value: '50', closest: () => null, blur: () => {} }, preventDefault: () => {} });
  return ` → ${calls.join(', ').replaceAll('"', '')}`;
}

/** Writes equal lines in a row once, with their number. */
const joinSame = (lines: readonly string[]) =>
  lines.flatMap((line, index) => {
    if (line === lines[index - 1]) return [];
    const next = lines.findIndex((other, at) => at > index && other !== line);
    const times = (next < 0 ? lines.length : next) - index;
    return [times === 1 ? line : `${line} ×${times}`];
  });

function linesOf(node: ComponentChildren): string[] {
  if (Array.isArray(node)) return node.flatMap(linesOf);
  if (!isValidElement(node)) return node == null || typeof node === 'boolean' || node === '' ? [] : [`${node}`];
  const { type, props } = node as VNode<Record<string, unknown>>;
  const { children, class: kind = '', ...others } = props;
  if (type === 'svg') return [`icon ${(children as VNode<{ readonly d: string }>).props.d}`];
  const attributes = Object.entries(others).map(([name, value]) => {
    if (typeof value === 'function') return type === 'a' ? '' : effectOf(value as () => void);
    return value === undefined || name === 'type'
      ? ''
      : ` ${name}=${typeof value === 'object' ? JSON.stringify(value).replaceAll('"', '') : value}`;
  });
  const name = `${type}${`${kind}`.trim().replace(/^(?=.)| +/g, '.')}${attributes.join('')}`;
  const inner = joinSame(linesOf(children as ComponentChildren));
  const line = `${name}${inner.length === 0 ? '' : ` [${inner.join(' | ')}]`}`;
  return line.length <= WIDTH ? [line] : [name, ...inner.map((each) => `  ${each}`)];
}

/** Notes what is drawn, by its style. */
function sketch(): { readonly brush: Brush; readonly lines: () => string[] } {
  const styles: Record<string, unknown> = {};
  const drawn = new Map<string, string[]>();
  let path: string[] = [];
  const pointsOf = (numbers: readonly unknown[]) =>
    numbers.map((number) => (typeof number === 'number' ? Math.round(number) : number)).join();
  const draw = (names: readonly string[], what: string) => {
    const style = names.map((name) => `${styles[name] ?? ''}`).join(' ');
    drawn.set(style, [...(drawn.get(style) ?? []), what]);
  };
  const methods: Readonly<Record<string, (...args: readonly unknown[]) => unknown>> = {
    beginPath: () => (path = []),
    measureText: (text) => ({ width: `${text}`.length * 8 }),
    setLineDash: (dash) => (styles['dash'] = dash),
    fill: () => draw(['fillStyle', 'globalAlpha'], path.join(' ')),
    stroke: () => draw(['strokeStyle', 'lineWidth', 'dash'], path.join(' ')),
    fillRect: (...box) => draw(['fillStyle'], pointsOf(box)),
    fillText: (text, ...at) => draw(['fillStyle', 'font', 'textAlign'], `“${text}” ${pointsOf(at)}`),
  };
  const context = new Proxy(styles, {
    get: (_, name: string) => methods[name] ?? ((...args: readonly unknown[]) => path.push(pointsOf(args))),
  });
  const brush = { context: context as never, width: 800, height: 200, rem: REM, font: 'sans', color: (name: string) => name };
  return { brush, lines: () => [...drawn].map(([style, all]) => `${style}: ${all.join('; ')}`.replace(/(.{100,}?) /g, '$1\n  ')) };
}

const boxAt = (left: number, top: number) => ({ left, top, right: left + 150, bottom: top + 60 });

function painted(what: string, shown: ShownWithCluster, { columns }: Matrix): string[] {
  const { brush, lines } = sketch();
  const nodes = shown.cluster.nodes.map((_, index) => boxAt(300, 80 * index));
  if (what === 'chart') paintMinute(brush, shown, shown.nowMs);
  else paintLinks(brush, { clients: boxAt(0, 0), nodes }, shown, { writes: columns, nowMs: shown.nowMs });
  return lines();
}

/** What an input may change, besides members of the page's state. */
interface Change {
  readonly lesson?: Partial<LessonProgress>;
  readonly speed?: number;
  /** Whether time stands still. */
  readonly held?: boolean;
}

const CHANGES = ['lesson', 'speed', 'held', ...Object.keys(FIRST_STATE)] as (keyof Change)[];

/** Its argument is a moment of testdata/minute.json, and its body what is different in the page's state. */
function showCommand(what: 'page' | 'links' | 'chart'): Command {
  const showPage = wholeOnce();
  return command({
    args: { nowMs: number },
    options: { source: z.enum(['real', 'simulated', 'recorded']).default('real') },
    body: 'optional',
    run: ({ nowMs, source, body }) => {
      const { lesson = null, speed = 1, held = null, ...change } = membersOf<Change>(body, CHANGES);
      const lessons = allLessons();
      const progress = lesson && { ...progressOf(lessons[1] as (typeof lessons)[number]), ...lesson };
      const changed = step(stateAt(nowMs), { kind: 'set', change: { lessons, speed, progress, ...change } });
      const state = held === null ? changed : step(changed, { kind: 'hold', isStill: held, nowMs });
      const shown = shownOf(state, nowMs, source);
      const matrix: Matrix =
        shown.cluster === null ? { stride: 1, columns: [] } : columnsOf(shown.feed, shown.cluster, { nowMs: shown.nowMs, speed }, 4);
      if (what !== 'page') return painted(what, shown as ShownWithCluster, matrix).join('\n');
      const link = source === 'simulated' ? () => ({ hash: '#RUN', clicks: 2 }) : null;
      return showPage('page', linesOf(view(shown, matrix, { ...controls, link, openLink: link && control('openLink') })).join('\n'));
    },
  });
}

test('each label of a crowded timeline is beside its mark, and covers no other text', () => {
  const shown = shownOf(stateAt(41_000), 41_000, 'real') as ShownWithCluster;
  // The chart has 800 px for a minute, and each text names the place of its mark.
  const places = Array.from({ length: 40 }, (_, index) => 405 + 10 * index);
  const marks = places.map((x) => ({ kind: 'mark', atMs: 41_000 - (800 - x) * 75, text: `mark-at-${x}`, nodes: [] }) as const);
  const lines = painted('chart', { ...shown, feed: { ...shown.feed, marks } }, { stride: 1, columns: [] });
  const labels = [...lines.join(' ').matchAll(/“mark-at-(\d+)”\s+(\d+)/g)].map(([, mark, x]) => ({ mark: Number(mark), x: Number(x) }));
  expect(labels.length).toBeGreaterThan(8);
  expect(labels.map(({ mark }) => mark)).toContain(795);
  for (const { mark, x } of labels) expect(Math.abs(x - mark)).toBeLessThan(REM / 2);
  const backgrounds = lines.find((line) => line.startsWith('paper'))?.match(/-?\d[\d,]+/g) ?? [];
  const boxes = backgrounds.map((box) => box.split(',').map(Number));
  expect(boxes.length).toBeGreaterThan(labels.length);
  for (const [x = 0, y = 0, width = 0, height = 0] of boxes) {
    const covered = boxes.filter(([left = 0, top = 0]) => left >= x && left < x + width && Math.abs(top - y) < height - 1);
    expect(covered).toHaveLength(1);
  }
});

goldenTests(import.meta, () => ({
  commands: { page: showCommand('page'), links: showCommand('links'), chart: showCommand('chart') },
  checkOutput: expectSoundText,
}));
