/** Decides which labels have room beside each other. All lengths are in px, from the upper left corner of the plot. */
import { widthOf } from './chart.ts';

export interface LabelBox {
  readonly left: number;
  readonly top: number;
  readonly width: number;
  readonly height: number;
}

export const LABEL_FONT_SIZE = 11.5;
/** Height of a label, with the space that keeps it apart from the next. */
export const LABEL_HEIGHT = 13;
/** Least space between two labels in one line. */
const SPACE = 4;

export function labelWidth(text: string): number {
  return widthOf(text, LABEL_FONT_SIZE) + SPACE;
}

/** Returns the box of a label whose middle is at `x`. */
export function centredBox(text: string, x: number, top = 0): LabelBox {
  const width = labelWidth(text);
  return { left: x - width / 2, top, width, height: LABEL_HEIGHT };
}

export function overlap(a: LabelBox, b: LabelBox): boolean {
  const sharesColumns = a.left < b.left + b.width && b.left < a.left + a.width;
  return sharesColumns && a.top < b.top + b.height && b.top < a.top + a.height;
}

/**
 * Returns false if the label would reach the labels of the vertical axis. Those end 6 px left of the plot. A box is wider than its text, so
 * it may begin up to 8 px left of the plot.
 */
export function isRightOfAxis({ left }: LabelBox): boolean {
  return left >= -8;
}

export function areApart(boxes: readonly LabelBox[]): boolean {
  return boxes.every((box, index) => boxes.slice(0, index).every((earlier) => !overlap(box, earlier)));
}

/** Returns the items whose labels have room, in their order. The two ends of an axis get theirs first. */
export function keepLabelsThatFit<Item>(items: readonly Item[], boxOf: (item: Item) => LabelBox): Item[] {
  const shown = new Map<Item, LabelBox>();
  const [first, ...others] = items;
  if (first === undefined) return [];
  const endsFirst = [first, ...others.slice(-1), ...others.slice(0, -1)];
  for (const item of endsFirst) {
    const box = boxOf(item);
    if (!shown.values().some((other) => overlap(box, other))) shown.set(item, box);
  }
  return items.filter((item) => shown.has(item));
}
