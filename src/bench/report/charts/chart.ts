/**
 * What a chart is, and the frame that all charts share: the title, the small print and the style of the axes. plot.ts and timeline.ts
 * draw what is inside the frame.
 *
 * A `Panel` is a drawing that has no size yet. A `Chart` is one or several panels as an image file. A `Picture` is a variant of a panel for
 * the web page of the report.
 */
import { COLORS } from './colors.ts';
import type { Point } from './point.ts';

/** A Vega-Lite 6 specification as plain JSON, which includes its data. */
export type ChartSpec = Readonly<Record<string, unknown>>;

const SCHEMA = 'https://vega.github.io/schema/vega-lite/v6.json';

export interface Chart {
  /** Name of the file, without its extension. */
  readonly name: string;
  readonly alt: string;
  readonly spec: ChartSpec;
  /** What a single plot shows; absent for a timeline and an overview. */
  readonly points?: readonly Point[];
  /** The variant that a web page shows in place of `spec`. */
  readonly onPage?: Picture;
  /** The charts that a web page shows in place of an overview. Each has files of its own. */
  readonly panels?: readonly Chart[];
  /** For wide screens, if the chart is not in a folded section. */
  readonly large?: Picture;
}

export interface Caption {
  readonly title: string;
  /** Lines of small print: the conditions, and then the faults. */
  readonly subtitle: readonly string[];
  /** Explains each mark and each kind of line that is drawn. Every output shows it beside the chart. */
  readonly legend: readonly string[];
  /** Describes the chart with its most important values, for readers who cannot see it. */
  readonly alt: string;
}

/** A drawing whose caption is not part of the image. The page shows the caption as text, so that it wraps and has the size of other text. */
export interface Picture extends Caption {
  readonly name: string;
  readonly spec: ChartSpec;
  /** True if it is wider than a phone, so that it has to be scrolled. */
  readonly isWide?: true;
}

/** In px, without the axes and the labels around the drawing. */
export interface Size {
  readonly width: number;
  readonly height: number;
}

export interface Panel extends Caption {
  readonly points: readonly Point[];
  readonly draw: (size: Size) => ChartSpec;
}

export const FONT_SIZE = 11.5;
/** Distance between the baselines of two labels, in px. */
export const LINE_HEIGHT = 15;

const CONFIG = {
  background: 'white',
  // The chart has one description for screen readers. Labels on each mark would bury the values.
  aria: false,
  padding: 14,
  view: { stroke: null },
  title: {
    anchor: 'start',
    frame: 'group',
    fontSize: 15,
    fontWeight: 'bold',
    color: COLORS.text,
    subtitleFontSize: FONT_SIZE,
    subtitleColor: COLORS.quiet,
    subtitlePadding: 6,
    subtitleLineHeight: LINE_HEIGHT,
    offset: 14,
  },
  axis: {
    domain: false,
    ticks: false,
    gridColor: COLORS.grid,
    labelColor: COLORS.quiet,
    labelFontSize: FONT_SIZE,
    labelPadding: 6,
    labelLimit: 0,
    titleColor: COLORS.quiet,
    titleFontSize: FONT_SIZE,
    titleFontWeight: 'normal',
    titlePadding: 10,
  },
  axisX: { grid: false, labelOverlap: 'greedy', labelSeparation: 4, labelFlush: false },
  // The title of a vertical axis stands above it, so that it is read from left to right.
  axisY: { titleAngle: 0, titleAlign: 'left', titleAnchor: 'start', titleBaseline: 'bottom', titleX: 0, titleY: -10 },
  legend: {
    ...{ title: null, titleFontSize: FONT_SIZE, titleFontWeight: 'normal', titleColor: COLORS.quiet, titleLimit: 0 },
    ...{ labelFontSize: FONT_SIZE, labelColor: COLORS.text, labelLimit: 0, symbolOpacity: 1, rowPadding: 2, offset: 10 },
  },
  text: { fontSize: FONT_SIZE, color: COLORS.text },
};

/** Encodings for data with the field `text`, or with the field `color`, whose value is a colour such as `#0072B2`. */
export const TEXT = { field: 'text', type: 'nominal' } as const;
export const COLOR = { field: 'color', type: 'nominal', scale: null } as const;

/** A page scales all charts alike, so that their type has one size. `large` takes half of a wide screen, and `small` fits a phone. */
export const SIZES = {
  file: { width: 600, height: 320 },
  large: { width: 490, height: 300 },
  small: { width: 290, height: 213 },
  inOverview: { width: 400, height: 240 },
} as const;
/** How much wider than the drawing the small print and the title may be, by the generous estimate of `widthOf`. */
const OVERHANG = { subtitle: 200, title: 150 } as const;
/** The lines of small print that fit a chart of the usual width, and the px that each further line adds to that width. */
const SMALL_PRINT = { lines: 4, widthPerLine: 20 } as const;

/** Returns a chart of one panel in three sizes: for its file, for a phone and for a wide screen. */
export function chart(name: string, { draw, points, ...caption }: Panel): Chart {
  const title = titleOf(caption, SIZES.file.width);
  // Much small print widens the drawing, so that the chart keeps the shape of a slide.
  const width = SIZES.file.width + Math.max(0, title.subtitle.length - SMALL_PRINT.lines) * SMALL_PRINT.widthPerLine;
  const picture = (size: 'small' | 'large'): Picture => {
    return { name: `${name}-${size}`, ...caption, spec: framed(caption, draw(SIZES[size]), { ...CONFIG, padding: 4 }) };
  };
  const spec = framed(caption, { title, ...draw({ ...SIZES.file, width }) });
  return { name, alt: caption.alt, points, spec, onPage: picture('small'), large: picture('large') };
}

/** Returns one chart that has the panels in two columns, and the legends of all of them. */
export function overviewChart(name: string, { title, subtitle }: Pick<Caption, 'title' | 'subtitle'>, panels: readonly Panel[]): Chart {
  const alt = `${title}: ${panels.map((panel) => panel.title).join('; ')}.`;
  const caption = { title, subtitle, alt, legend: [...new Set(panels.flatMap(({ legend }) => legend))] };
  const { width } = SIZES.inOverview;
  const concat = panels.map((panel) => ({
    title: { text: wrapToWidth(panel.title, width + OVERHANG.title, 13), fontSize: 13 },
    ...panel.draw(SIZES.inOverview),
  }));
  const heading = { ...titleOf(caption, 2 * width), fontSize: 18, offset: 22 };
  return { name, alt, spec: framed(caption, { title: heading, columns: 2, spacing: 36, concat, resolve: SEPARATE }) };
}

const SEPARATE = {
  scale: { x: 'independent', y: 'independent', color: 'independent', fill: 'independent', stroke: 'independent', shape: 'independent' },
};

/** Returns a chart whose views stand below each other. It has one size, in which a phone scrolls it. */
export function stackedChart(name: string, caption: Caption, width: number, views: readonly ChartSpec[]): Chart {
  const drawing = { spacing: 12, vconcat: views.map((view) => ({ width, ...view })), resolve: SEPARATE };
  const onPage = { name: `${name}-wide`, ...caption, spec: framed(caption, drawing), isWide: true } as const;
  return { name, alt: caption.alt, spec: framed(caption, { title: titleOf(caption, width), ...drawing }), onPage };
}

function framed({ alt }: Caption, drawing: ChartSpec, config: object = CONFIG): ChartSpec {
  return { $schema: SCHEMA, description: alt, ...drawing, config };
}

function titleOf({ title, subtitle, legend }: Caption, width: number): { text: string[]; subtitle: string[] } {
  const smallPrint = [...subtitle, legend.join(' · ')].filter((line) => line !== '');
  return {
    text: wrapToWidth(title, width + OVERHANG.title, 15),
    subtitle: smallPrint.flatMap((line) => wrapToWidth(line, width + OVERHANG.subtitle)),
  };
}

/** Breaks a text into lines of at most `width` px. A line ends after a space, a comma or a semicolon. */
export function wrapToWidth(text: string, width: number, fontSize = FONT_SIZE): string[] {
  const lines: string[] = [];
  // The phrases of a caption are separated by ` · `. A phrase stays together if it fits a line, and is split into words otherwise.
  const phrases = text.split(/(?<= · )/);
  const pieces = phrases.flatMap((phrase) => (widthOf(phrase, fontSize) <= width ? [phrase] : phrase.split(/(?<=[ ,;])/)));
  for (const piece of pieces) {
    const extendedLine = `${lines.at(-1) ?? ''}${piece}`;
    const fitsLastLine = lines.length > 0 && widthOf(extendedLine.trimEnd(), fontSize) <= width;
    if (fitsLastLine) lines[lines.length - 1] = extendedLine;
    else lines.push(piece);
  }
  return lines.map((line) => line.trimEnd().replace(/ ·$/, ''));
}

/** Returns the largest width of a text in px. The widest common letters of the charts' typeface take 0.62 of the font size. */
export function widthOf(text: string, fontSize = FONT_SIZE): number {
  return text.length * fontSize * 0.62;
}
