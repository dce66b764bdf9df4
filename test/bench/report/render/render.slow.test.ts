import { readFileSync } from 'node:fs';
import { Resvg } from '@resvg/resvg-js';
import { describe, expect, test } from 'vitest';
import type { Chart } from '../../../../src/bench/report/charts/chart.ts';
import { bandAxis } from '../../../../src/bench/report/charts/x-axis.ts';
import { chartsOf } from '../../../../src/bench/report/document.ts';
import { renderPng, renderSvg } from '../../../../src/bench/report/render/chart.ts';
import { FONT_FAMILY, FONT_FILES, textWidth } from '../../../../src/bench/report/render/font.ts';
import { documentOf } from '../../../../src/bench/report/report.ts';
import { type Lab, type MadeBench, makeSweep, type SweptLab } from '../bench-fixture.ts';
import { CHARTS, chartsOfLab } from '../chart-cases.ts';
import { makeRun, quorumSweep, singleLoad, sweepCharts } from '../run-fixture.ts';

const SWEPT: Readonly<Record<string, SweptLab>> = {
  'delays of which one is long': { parameter: 'delay', values: ['0-10', '0-100,n2=5,n3=1000,n4=0.5-2', '3'], each: (delay) => ({ delay }) },
  'numbers far apart, one of them all failed': {
    parameter: 'concurrency',
    values: ['1', '10', '1000'],
    each: (n) => ({ concurrency: Number(n), failShare: () => (n === '10' ? 1 : 0) }),
  },
};

const CASES = [...CHARTS, ...Object.entries(SWEPT).map(([name, lab]) => [name, () => chartsOfSweep(makeSweep(lab))] as const)];
const chartsOfSweep = ({ result, distributions }: MadeBench): readonly Chart[] => sweepCharts(result, distributions);

async function paintAll(all: readonly Chart[], onWarning?: (message: string) => void): Promise<Map<string, string>> {
  const pictures = new Map<string, string>();
  for (const { name, spec } of all) pictures.set(name, await renderSvg(spec, onWarning));
  return pictures;
}

const picturesOf = (lab: Lab) => paintAll(chartsOfLab(lab));

test.each(CASES)('%s: every picture is drawn without a warning, an invalid number, or a text outside of it', async (_, chartsOfCase) => {
  const warnings: string[] = [];
  const pictures = await paintAll(chartsOfCase(), (message) => warnings.push(message));
  expect(warnings).toEqual([]);
  for (const [name, svg] of pictures) {
    expect(svg, name).not.toMatch(/NaN|undefined|Infinity|null/);
    const [, width, height] = /^<svg [^>]*viewBox="0 0 ([\d.]+) ([\d.]+)"/.exec(svg)!;
    const painted = paint(svg, 1).getBBox()!;
    expect(painted.x, name).toBeGreaterThanOrEqual(0);
    expect(painted.y, name).toBeGreaterThanOrEqual(0);
    expect(painted.x + painted.width, name).toBeLessThanOrEqual(Number(width));
    expect(painted.y + painted.height, name).toBeLessThanOrEqual(Number(height));
  }
});

test('equal specifications give equal bytes, also when they are drawn at once', async () => {
  const all = chartsOfLab({ quorums: [1] });
  const [first, second] = await Promise.all([
    Promise.all(all.map(({ spec }) => renderSvg(spec))),
    Promise.all(all.map(({ spec }) => renderSvg(spec))),
  ]);
  expect(second).toEqual(first);
  expect(await renderPng(first![0]!)).toEqual(await renderPng(second![0]!));
});

test('a chart that asks for a file or an address is refused, and the next one is drawn', async () => {
  const asking = (url: string) => ({
    $schema: 'https://vega.github.io/schema/vega-lite/v6.json',
    data: { url },
    mark: 'point',
    encoding: {},
  });
  for (const url of [import.meta.filename, import.meta.url]) await expect(renderSvg(asking(url))).rejects.toThrow('must carry its data');
  expect((await picturesOf({ quorums: [1, 2] })).size).toBe(6);
});

describe('the font', () => {
  test.each([
    ['Hello, world 0123456789', 400],
    ['latency of a write, ms (k = 3) × ≥ – “é” ·', 400],
    ['iiiiWWWW mean 839', 700],
  ])('measures %j as wide as it is painted', async (text, weight) => {
    const box = paint(textSvg(text, weight), 1).innerBBox()!;
    // The painted box lacks the empty space at both ends of the line, which is a pixel or two at this size.
    expect(textWidth(text, 40, weight) / box.width).toBeGreaterThan(0.99);
    expect(textWidth(text, 40, weight) / box.width).toBeLessThan(1.03);
  });

  test('has the regular and the bold face in files of the package', () => {
    for (const file of Object.values(FONT_FILES)) expect(readFileSync(file).subarray(0, 4)).toEqual(Buffer.from([0, 1, 0, 0]));
    expect(textWidth('mean', 12, 'bold')).toBeGreaterThan(textWidth('mean', 12, undefined));
  });
});

test('a PNG has the picture on white, at twice the size of the SVG', async () => {
  const svg = (await picturesOf({ quorums: [1, 2] })).get('latency-vs-quorum')!;
  const [, width, height] = /viewBox="0 0 ([\d.]+) ([\d.]+)"/.exec(svg)!;
  const png = await renderPng(svg);
  expect([...png.subarray(0, 8)]).toEqual([137, 80, 78, 71, 13, 10, 26, 10]);
  const image = await pixelsOf(png);
  expect([image.width, image.height]).toEqual([Math.ceil(Number(width) * 2), Math.ceil(Number(height) * 2)]);
  expect([...image.pixels.subarray(0, 4)]).toEqual([255, 255, 255, 255]);
  const colours = new Set<string>();
  for (let i = 0; i < image.pixels.length; i += 4) colours.add(image.pixels.subarray(i, i + 3).toString('hex'));
  // The colours of measured values and of the model.
  expect(colours).toContain('0072b2');
  expect(colours).toContain('d55e00');
});

function textSvg(text: string, weight: number): string {
  return `<svg xmlns="http://www.w3.org/2000/svg" width="1000" height="80"><text x="10" y="50" font-size="40" font-weight="${weight}" font-family="${FONT_FAMILY}">${text}</text></svg>`;
}

function paint(svg: string, scale: number): Resvg {
  return new Resvg(svg, {
    fitTo: { mode: 'zoom', value: scale },
    font: {
      loadSystemFonts: false,
      fontFiles: Object.values(FONT_FILES),
      defaultFontFamily: 'DejaVu Sans',
      sansSerifFamily: 'DejaVu Sans',
    },
  });
}

/** Decodes a PNG by drawing it within an SVG. */
async function pixelsOf(png: Uint8Array): Promise<{ width: number; height: number; pixels: Buffer }> {
  const view = new DataView(png.buffer, png.byteOffset);
  const [width, height] = [view.getUint32(16), view.getUint32(20)];
  const href = `data:image/png;base64,${Buffer.from(png).toString('base64')}`;
  const image = new Resvg(
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}"><image href="${href}" width="${width}" height="${height}"/></svg>`,
  ).render();
  return { width, height, pixels: image.pixels };
}

test('a label with a delay for each node is broken into lines', async () => {
  const labels = ['0-10,n2=5,n3=lognormal:20,0.5', '50'];
  const { x } = bandAxis(
    labels.map((label) => ({ x: label })),
    { title: 'delay' },
    400,
  );
  const y = { field: 'y', type: 'quantitative' };
  const data = { values: labels.map((label) => ({ x: label, y: 1 })) };
  const svg = await renderSvg({ width: 400, height: 100, data, mark: 'bar', encoding: { x, y } } as never);
  expect([...svg.matchAll(/<tspan[^>]*>([^<]*)</g)].map(([, line]) => line)).toEqual(['0-10,n2=5,n3=lognormal:20,', '0.5']);
});

test.each([2, 12])('with %i long names and faults, each figure of one metric is at least 1.2 times as wide as tall', async (steps) => {
  const names = Array.from({ length: steps }, (_, index) => `step-${index}-with-a-slow-follower`);
  const lab = { writes: 5, failShare: () => 0.2 };
  const { input, result } = makeRun({
    sweeps: [quorumSweep({ ...lab, values: ['1', '2'] }), ...names.map((name) => singleLoad(name, lab))],
  });
  const sweeps = result.sweeps.map((sweep, index) => ({
    ...sweep,
    results: sweep.results.map((row) => ({ ...row, conditions: { ...row.conditions, after: `kill n${index}; promote n3 by force` } })),
  }));
  const charts = chartsOf(documentOf({ ...input, result: { ...result, sweeps, metrics: ['failed', 'gap'] } }));
  const figures = await paintAll(charts.filter(({ name }) => /-vs-|^changes-by-/.test(name)));
  expect(figures.size).toBe(6);
  for (const [name, svg] of figures) {
    const { width, height } = new Resvg(svg, { font: { loadSystemFonts: false } });
    expect(width / height, name).toBeGreaterThanOrEqual(1.2);
  }
});
