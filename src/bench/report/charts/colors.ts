/**
 * The colours of all charts. They are those of M. Okabe and K. Ito (Color Universal Design, 2008), which can be told apart with all common
 * forms of colour blindness.
 */

export const COLORS = {
  measured: '#0072B2',
  /** What the delays alone predict. */
  model: '#D55E00',
  bad: '#CC3311',
  text: '#222222',
  quiet: '#666666',
  grid: '#E6E6E6',
} as const;

const LINE_COLORS = [COLORS.measured, '#E69F00', '#009E73', '#CC79A7', '#56B4E9', COLORS.text, '#8A6D00'] as const;

/** Returns the colour of one of the lines that are compared. The colours repeat, because each line also has its name. */
export function lineColor(index: number): string {
  return LINE_COLORS[index % LINE_COLORS.length] as string;
}

/** For the bars of a group that has more than the colours of lines. They are from the palette "muted" of P. Tol. */
const FURTHER_COLORS = ['#882255', '#332288', '#999933', '#AA4499', '#117733'] as const;

/** Replaces each colour that occurs for the second time by an unused one. Bars need that, because only their colours identify them. */
export function distinctColors(wanted: readonly string[]): string[] {
  const palette = [...LINE_COLORS, ...FURTHER_COLORS];
  const used = new Set(wanted);
  const unused = (index: number): string => {
    // Each further round through the palette is paler.
    const color = paler(palette[index % palette.length] as string, 1 / (1 + Math.floor(index / palette.length)));
    return used.has(color) ? unused(index + 1) : color;
  };
  return wanted.map((color, index) => {
    if (wanted.indexOf(color) === index) return color;
    const other = unused(0);
    used.add(other);
    return other;
  });
}

/** The least contrast of text that WCAG 2 allows. */
const MIN_CONTRAST = 4.5;

/** Returns the colour for text that belongs to a line: that of the line, darkened until it can be read on white. */
export function textColor(color: string): string {
  return contrastOnWhite(channelsOf(color)) < MIN_CONTRAST ? textColor(darker(color, 0.97)) : color;
}

export function darker(color: string, factor = 0.45): string {
  return withChannels(color, (channel) => factor * channel);
}

/** Returns how the colour looks on white with this opacity. */
export function paler(color: string, opacity: number): string {
  return withChannels(color, (channel) => 255 - opacity * (255 - channel));
}

function withChannels(color: string, change: (channel: number) => number): string {
  const digits = channelsOf(color).map((channel) => Math.floor(change(channel)).toString(16));
  return `#${digits.map((each) => each.padStart(2, '0')).join('')}`.toUpperCase();
}

function channelsOf(color: string): number[] {
  return [1, 3, 5].map((start) => Number.parseInt(color.slice(start, start + 2), 16));
}

/** Takes red, green and blue from 0 to 255. Source: https://www.w3.org/TR/WCAG22/#dfn-contrast-ratio */
function contrastOnWhite(channels: readonly number[]): number {
  const [red = 0, green = 0, blue = 0] = channels.map((channel) => {
    const fraction = channel / 255;
    return fraction <= 0.04045 ? fraction / 12.92 : ((fraction + 0.055) / 1.055) ** 2.4;
  });
  return 1.05 / (0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05);
}
