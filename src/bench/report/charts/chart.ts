/**
 * What a chart is, and how all charts look.
 *
 * The colours are those of M. Okabe and K. Ito (Color Universal Design, 2008), which can be told apart with all common forms of colour
 * blindness. No information is given by colour alone.
 *
 * A `Panel` is a plot that has no size yet. A `Chart` is one or several panels as an image file. A `Picture` is a variant of a panel for
 * the web page of the report.
 */
/** A vega-lite 6 specification as plain JSON, which includes its data. */
export type ChartSpec = Readonly<Record<string, unknown>>;

const SCHEMA = 'https://vega.github.io/schema/vega-lite/v6.json';

export interface Chart {
  /** Name of the file, without its extension. */
  readonly name: string;
  /** Describes the chart with its most important values, in one or two sentences, for readers who cannot see it. */
  readonly alt: string;
  readonly spec: ChartSpec;
  /** The variant that a web page shows in place of `spec`. */
  readonly onPage?: Picture;
  /** The charts that a web page shows in place of an overview. Each has files of its own. */
  readonly panels?: readonly Chart[];
  /** For wide screens, if the chart is the main one of its page. */
  readonly large?: Picture;
}

/** A plot whose title is not part of the image. The page shows the title as text, so that it wraps and has the size of other text. */
export interface Picture extends Pick<Panel, 'title' | 'subtitle' | 'alt'> {
  readonly name: string;
  readonly spec: ChartSpec;
  /** True if it is wider than a phone, so that it has to be scrolled. */
  readonly isWide?: true;
}

/** One plot with its titles. Its size is chosen when it is drawn. */
export interface Panel {
  readonly title: string;
  /** Lines of small print below the title. */
  readonly subtitle: readonly string[];
  readonly alt: string;
  /** Returns the layers of a plot of this size in px, without the title. */
  readonly draw: (width: number, height: number) => ChartSpec;
}

export const COLORS = {
  measured: '#0072B2',
  /** The slowest requests. */
  tail: '#B0578A',
  /** What the delays alone predict. */
  model: '#D55E00',
  /** The median, and promotions after which no write should be lost. */
  kept: '#009E73',
  bad: '#CC3311',
  lag: '#F5CF86',
  text: '#222222',
  quiet: '#666666',
  grid: '#E6E6E6',
} as const;

const LINE_COLORS = [COLORS.measured, '#E69F00', COLORS.kept, '#CC79A7', '#56B4E9', COLORS.text, '#8A6D00'] as const;

/** Returns the colour of one of the lines that are compared. The colours repeat, because each line also has its name. */
export function lineColor(index: number): string {
  return LINE_COLORS[index % LINE_COLORS.length] as string;
}

/** The least contrast of text that WCAG 2 allows. */
const MIN_CONTRAST = 4.5;

/** Returns the colour for text that belongs to a line: that of the line, darkened until it can be read on white. */
export function textColor(color: string): string {
  let channels = [1, 3, 5].map((start) => Number.parseInt(color.slice(start, start + 2), 16));
  while (contrastOnWhite(channels) < MIN_CONTRAST) channels = channels.map((channel) => Math.floor(0.97 * channel));
  return `#${channels.map((channel) => channel.toString(16).padStart(2, '0')).join('')}`.toUpperCase();
}

/** Takes red, green and blue from 0 to 255. Source: https://www.w3.org/TR/WCAG22/#dfn-contrast-ratio */
function contrastOnWhite(channels: readonly number[]): number {
  const [red = 0, green = 0, blue = 0] = channels.map((channel) => {
    const fraction = channel / 255;
    return fraction <= 0.04045 ? fraction / 12.92 : ((fraction + 0.055) / 1.055) ** 2.4;
  });
  return 1.05 / (0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05);
}

export const SIZE = { width: 600, height: 320 } as const;

/** Returns a shade of blue for one of `count` quorums. It is darker for higher ones. */
export function quorumShade(index: number, count: number): string {
  const shades = ['#9ECAE1', '#6BAED6', '#4292C6', '#2171B5', '#084594'];
  const position = count < 2 ? 3 : Math.round((index / (count - 1)) * (shades.length - 1));
  return shades[position] as string;
}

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
    subtitleFontSize: 11.5,
    subtitleColor: COLORS.quiet,
    subtitlePadding: 6,
    subtitleLineHeight: 15,
    offset: 14,
  },
  axis: {
    domain: false,
    ticks: false,
    gridColor: COLORS.grid,
    labelColor: COLORS.quiet,
    labelFontSize: 11.5,
    labelPadding: 6,
    titleColor: COLORS.quiet,
    titleFontSize: 11.5,
    titleFontWeight: 'normal',
    titlePadding: 10,
  },
  axisX: { grid: false },
  text: { fontSize: 11.5, color: COLORS.text },
};

/** Puts the title of a vertical axis above it, so that it is read from left to right. */
export const UPRIGHT_TITLE = {
  titleAngle: 0,
  titleAlign: 'left',
  titleAnchor: 'start',
  titleBaseline: 'bottom',
  titleX: 0,
  titleY: -8,
} as const;

/** Encodings for data with the field `text`, or with the field `color`, whose value is a colour such as `#0072B2`. */
export const TEXT = { text: { field: 'text', type: 'nominal' } } as const;
export const COLOR = { field: 'color', type: 'nominal', scale: null } as const;

/** Returns the encoding of numbers as positions on an axis that has exactly these ends. */
export function onAxis(field: string, domain: readonly [from: number, to: number], axis: ChartSpec | null): ChartSpec {
  return { field, type: 'quantitative', scale: { domain, nice: false }, axis };
}

/** Width of the labels to the right of the plot, in px. A subtitle may extend over them. */
const LABEL_MARGIN_PX = 90;
/** A title may be wider, because few letters are as wide as the widest. */
const TITLE_MARGIN_PX = 150;
/** The lines of a caption that fit a chart of the usual width, and the px that each further line adds to that width. */
const CAPTION = { lines: 4, widthPerLine: 20 } as const;
/** Width of a picture's plot, in px. With its labels it is little wider than a phone. */
const PICTURE_WIDTH = 290;
/** The main chart of a page takes half of a wide screen. A page scales all charts alike, so that their type has one size. */
const LARGE = { width: 490, height: 320 } as const;

/** Returns a chart of one panel in three sizes: for its file, for a phone and for a wide screen. */
export function chart(name: string, panel: Panel, height: number = SIZE.height): Chart {
  const { title, subtitle, alt, draw } = panel;
  const lines = subtitle.flatMap((line) => wrapToWidth(line, SIZE.width + LABEL_MARGIN_PX, 11.5));
  // A long caption widens the plot, so that the chart keeps the shape of a slide.
  const width = SIZE.width + Math.max(0, lines.length - CAPTION.lines) * CAPTION.widthPerLine;
  const spec = {
    $schema: SCHEMA,
    description: alt,
    title: { text: wrapToWidth(title, SIZE.width + TITLE_MARGIN_PX, 15), subtitle: lines },
    width,
    height,
    ...draw(width, height),
    config: CONFIG,
  };
  const small = pagePicture(`${name}-small`, panel, { width: PICTURE_WIDTH, height: Math.round((height * 2) / 3) });
  return { name, alt, spec, onPage: small, large: pagePicture(`${name}-large`, panel, LARGE) };
}

function pagePicture(name: string, { title, subtitle, alt, draw }: Panel, size: { width: number; height: number }): Picture {
  const spec = { $schema: SCHEMA, description: alt, ...size, ...draw(size.width, size.height), config: { ...CONFIG, padding: 4 } };
  return { name, title, subtitle, alt, spec };
}

/**
 * Returns a text that is wider than `width` px as several lines, and any other text as it is. A line ends after a space, a comma or a
 * semicolon.
 */
export function wrapToWidth(text: string, width: number, fontSize: number): string | string[] {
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
  return lines.length < 2 ? text : lines.map((line) => line.trimEnd());
}

/** Size of each panel of the overview, in px. */
const PANEL = { width: 400, height: 240 } as const;
const SPACING = { row: 44, column: 52 } as const;

/** Returns one chart that has the panels in two columns. */
export function overviewChart(
  name: string,
  { title, subtitle }: { readonly title: string; readonly subtitle: string },
  panels: readonly Panel[],
): Chart {
  const subtitleWidth = 2 * PANEL.width + SPACING.column + LABEL_MARGIN_PX;
  const alt = `${title}: ${panels.map((panel) => panel.title).join('; ')}.`;
  const spec = {
    $schema: SCHEMA,
    description: alt,
    title: { text: title, subtitle: wrapToWidth(subtitle, subtitleWidth, 12), fontSize: 18, subtitleFontSize: 12, offset: 22 },
    columns: 2,
    spacing: SPACING,
    concat: panels.map(
      (panel): ChartSpec => ({
        title: { text: wrapToWidth(panel.title, PANEL.width + SPACING.column + LABEL_MARGIN_PX / 2, 13), fontSize: 13, offset: 22 },
        width: PANEL.width,
        height: PANEL.height,
        ...panel.draw(PANEL.width, PANEL.height),
      }),
    ),
    resolve: { scale: { x: 'independent', y: 'independent', color: 'independent' } },
    config: CONFIG,
  };
  return { name, alt, spec };
}

/** Puts views below each other, with the left and right ends of their plots aligned. */
export function stackedChart(
  { name, title, subtitle, alt }: Omit<Picture, 'spec'>,
  width: number,
  views: readonly { readonly height: number; readonly spec: ChartSpec }[],
  spacing = 30,
): Chart {
  const spec = {
    $schema: SCHEMA,
    description: alt,
    spacing,
    bounds: 'flush',
    vconcat: views.map((view): ChartSpec => ({ width, height: view.height, ...view.spec })),
    resolve: { scale: { x: 'independent', y: 'independent', color: 'independent' } },
    config: CONFIG,
  };
  const titled = { ...spec, title: { text: title, subtitle: subtitle.flatMap((line) => wrapToWidth(line, width, 11.5)) } };
  return { name, alt, spec: titled, onPage: { name: `${name}-wide`, title, subtitle, alt, spec, isWide: true } };
}

/** Returns the largest width of a text in px. The widest common letters of the charts' typeface take 0.62 of the font size. */
export function widthOf(text: string, fontSize: number): number {
  return text.length * fontSize * 0.62;
}
