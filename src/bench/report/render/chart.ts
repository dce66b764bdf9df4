/**
 * Draws chart specifications as SVG and PNG within this process, without a browser, network access or system fonts. Importing this module
 * takes about 0.3 s, so it should only be imported when it is needed.
 *
 * Equal specifications give equal bytes. Text is measured with the font with which it is drawn (font.ts).
 */
import * as vega from 'vega';
import { compile, type TopLevelSpec } from 'vega-lite';
import type { ChartSpec } from '../charts/chart.ts';
import { FONT_FAMILY, FONT_FILES, REGISTERED_FAMILY, textWidth } from './font.ts';

/** The fields of vega's text marks that determine the width of the text. */
interface MeasuredItem {
  readonly fontSize?: number;
  readonly fontWeight?: number | string;
  /** Width in px at which the text is cut; 0 or undefined for no limit. */
  readonly limit?: number;
}

// vega exports this object so that programs without a canvas can measure text. Its types lack it.
const { textMetrics } = vega as unknown as { textMetrics: { width: (item: MeasuredItem, text: unknown) => number } };
textMetrics.width = (item, text) => {
  const width = textWidth(String(text ?? '').trim(), item.fontSize ?? 11, item.fontWeight);
  return item.limit !== undefined && item.limit > 0 ? Math.min(width, item.limit) : width;
};

/** The chart that is being drawn. Only one can be drawn at a time, because vega numbers clip paths per process. */
let previous: Promise<unknown> = Promise.resolve();

/** Returns the chart as one SVG element. Rejects if the specification cannot be drawn. */
export function renderSvg(spec: ChartSpec, onWarning: (message: string) => void = () => {}): Promise<string> {
  const drawn = previous.then(() => draw(spec, onWarning));
  previous = drawn.catch(() => {});
  return drawn;
}

async function draw(spec: ChartSpec, onWarning: (message: string) => void): Promise<string> {
  const logger = warningLogger(onWarning);
  const loader = new ClosedLoader();
  const compiled = compile(spec as unknown as TopLevelSpec, { logger, config: { font: FONT_FAMILY } });
  const view = new vega.View(vega.parse(compiled.spec), { renderer: 'none', loader, logger });
  try {
    // Numbering the clip paths from zero makes equal charts equal.
    vega.resetSVGDefIds();
    const svg = await view.toSVG();
    // vega only warns if data could not be loaded, and draws the chart without it.
    if (loader.refused !== null) throw new Error(`a chart must carry its data, but this one asks for ${loader.refused}`);
    return svg;
  } finally {
    view.finalize();
  }
}

/** Refuses to load anything, because charts contain their data. */
class ClosedLoader implements vega.Loader {
  refused: string | null = null;
  readonly options = {};

  load(uri: string): Promise<string> {
    return this.#refuse(uri);
  }

  sanitize(uri: string): Promise<{ href: string }> {
    return this.#refuse(uri);
  }

  http(uri: string): Promise<string> {
    return this.#refuse(uri);
  }

  file(filename: string): Promise<string> {
    return this.#refuse(filename);
  }

  #refuse(address: string): Promise<never> {
    this.refused ??= address;
    return Promise.reject(new Error('charts load nothing'));
  }
}

/** vega calls these functions without `this`. */
function warningLogger(onWarning: (message: string) => void): vega.LoggerInterface {
  const logger: vega.LoggerInterface = {
    level: ((value?: number) => (value === undefined ? vega.Warn : logger)) as vega.LoggerInterface['level'],
    error: (...messages: readonly unknown[]) => {
      throw new Error(messages.join(' '));
    },
    warn: (...messages: readonly unknown[]) => {
      onWarning(messages.join(' '));
      return logger;
    },
    info: () => logger,
    debug: () => logger,
  };
  return logger;
}

/** Pixels per SVG unit. 2 is sharp on paper and on high-resolution screens. */
const PNG_SCALE = 2;

/** Returns false if the PNG library lacks its part for this machine, which npm leaves out with --omit=optional. */
export function canRenderPng(): Promise<boolean> {
  return import('@resvg/resvg-js').then(
    () => true,
    () => false,
  );
}

/** Returns the SVG as a PNG with a white background. Equal input gives equal bytes. */
export async function renderPng(svg: string): Promise<Uint8Array> {
  const { renderAsync } = await import('@resvg/resvg-js');
  const image = await renderAsync(svg, {
    background: 'white',
    fitTo: { mode: 'zoom', value: PNG_SCALE },
    font: {
      loadSystemFonts: false,
      fontFiles: Object.values(FONT_FILES),
      defaultFontFamily: REGISTERED_FAMILY,
      sansSerifFamily: REGISTERED_FAMILY,
    },
  });
  return image.asPng();
}
