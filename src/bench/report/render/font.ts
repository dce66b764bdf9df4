/**
 * The typeface of all charts, and the width of its text.
 *
 * The font files come from an npm package, because small container images have no fonts. They are also used to measure text while vega lays
 * out a chart, so that labels neither overlap nor are cut. Kerning is ignored: it only makes text narrower.
 */
import { readFileSync } from 'node:fs';
import { create, type Font } from 'fontkitten';
import { resolveAsset } from '#entry';

/** The typeface for SVG, followed by fonts of about the same width for browsers without it. */
export const FONT_FAMILY = 'DejaVu Sans Condensed, Verdana, Segoe UI, Arial, sans-serif';

/** The family name in the font files. In OpenType, "Condensed" is a width of this family. */
export const REGISTERED_FAMILY = 'DejaVu Sans';

/** Absolute paths of the regular and the bold font. */
export const FONT_FILES = {
  regular: resolveAsset('dejavu-fonts-ttf/ttf/DejaVuSansCondensed.ttf'),
  bold: resolveAsset('dejavu-fonts-ttf/ttf/DejaVuSansCondensed-Bold.ttf'),
} as const;

type Face = keyof typeof FONT_FILES;

const fonts = new Map<Face, Font>();

/** Returns the width of one line of text in px. `weight` is as in CSS; from 600 on the bold font is used. */
export function textWidth(text: string, sizePx: number, weight: number | string | undefined): number {
  const font = openFont(weight === 'bold' || Number(weight) >= 600 ? 'bold' : 'regular');
  let units = 0;
  for (const character of text) units += font.glyphForCodePoint(character.codePointAt(0) ?? 0).advanceWidth;
  return (units / font.unitsPerEm) * sizePx;
}

function openFont(face: Face): Font {
  const font = fonts.get(face) ?? (create(readFileSync(FONT_FILES[face])) as Font);
  fonts.set(face, font);
  return font;
}
