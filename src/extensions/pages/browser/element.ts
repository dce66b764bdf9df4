/** Makes elements of the page in plain TypeScript: the tests import these modules in Node, which strips types but compiles no JSX. */
import { type ComponentChildren, h, type JSX, type VNode } from 'preact';

type Tags = JSX.IntrinsicElements;

/** Like Preact's `h`, but the compiler knows which attributes and events each element has. */
export function el<Tag extends keyof Tags>(
  tag: Tag,
  attributes: Tags[Tag] & { readonly [name: `data-${string}`]: string },
  ...children: readonly ComponentChildren[]
): VNode {
  return h(tag as string, attributes as object, ...children);
}

/** A button that sends no form. */
export function button(attributes: Parameters<typeof el<'button'>>[1], ...children: readonly ComponentChildren[]): VNode {
  return el('button', { type: 'button', ...attributes }, ...children);
}

/** Lines of the icons, in a square of 20 by 20. */
const ICONS = {
  pause: 'M7 4.5v11M13 4.5v11',
  resume: 'M6.5 4.5l9 5.5-9 5.5z',
  kill: 'M10 2.5v7M6.2 5.2a6.2 6.2 0 1 0 7.6 0',
  close: 'M5 5l10 10M15 5L5 15',
  restart: 'M15.5 6.6a6.5 6.5 0 1 0 1 4.6M16 3v4h-4',
  partition: 'M2 10h5M13 10h5M8 15l4-10',
  heal: 'M8.5 11.5a3.5 3.5 0 0 0 5 0l3-3a3.5 3.5 0 0 0-5-5l-1 1M11.5 8.5a3.5 3.5 0 0 0-5 0l-3 3a3.5 3.5 0 0 0 5 5l1-1',
  read: 'M13 13l4.5 4.5M3 8.5a5.5 5.5 0 1 0 11 0a5.5 5.5 0 1 0-11 0',
  promote: 'M4.5 16h11M4.5 13L3.2 6l4 3L10 4.5 12.8 9l4-3-1.3 7z',
} as const;
export type Icon = keyof typeof ICONS;

/** An icon says nothing to a screen reader; the name of its button does. */
export function icon(name: Icon): VNode {
  return el('svg', { viewBox: '0 0 20 20', class: 'icon', 'aria-hidden': 'true' }, el('path', { d: ICONS[name] }));
}
