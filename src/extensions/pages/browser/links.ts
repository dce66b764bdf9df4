/** The controls that copy a link to the simulated run, and the field that opens one. Each returns null in a page that has no links. */
import type { VNode } from 'preact';
import { count } from '../../../lib/text.ts';
import { addressOfPage, hasAddress, publicAddress, type Reach, reachOfPage } from './address.ts';
import { button, el } from './element.ts';
import type { Controls, Shown } from './shown.ts';
import type { State } from './state.ts';

const NOTES: Readonly<Record<Reach, string | null>> = {
  public: null,
  file: 'The link contains the path of this file. On another computer, use “Paste a link”.',
  localhost: 'The link opens only on this computer. On another one, use “Paste a link”.',
  none: 'This frame has no address. To open the link, use “Paste a link” in any playground.',
};

/** Copies only the address, so that it can be pasted into a new tab. */
export function copyLinkButton({ copied }: State, { link, copy }: Controls): VNode | null {
  if (link === null) return null;
  const title = 'Copy the address of this run, up to the moment that is shown';
  const onClick = (): void => copy(`${addressOfPage()}${link().hash}`, 'link');
  return button({ class: 'share', title, onClick }, copied === 'link' ? 'Copied' : 'Copy link');
}

/** Says what limits the link that was just copied; null if nothing does. */
export function linkNote({ copied }: State): VNode | null {
  const note = copied === 'link' ? NOTES[reachOfPage()] : null;
  return note === null ? null : el('p', { class: 'link-note', role: 'status' }, note);
}

/** Copies a line about the result of the run, and a link below it. */
export function shareButton({ state, cluster }: Shown, { link, copy }: Controls): VNode | null {
  if (link === null) return null;
  const share = (): void => {
    const { hash, clicks } = link();
    const lost = cluster?.lost ?? 0;
    const result = lost === 0 ? '' : `I lost ${count(lost, 'acknowledged write')} with ${count(clicks, 'click')}. Can you?\n`;
    copy(`${result}${publicAddress()}${hash}`, 'share');
  };
  const title = 'Copy a message with the result and a link to this run';
  return button({ class: 'share', title, onClick: share }, state.copied === 'share' ? 'Copied' : 'Share');
}

/** Copies the element that shows the run in another page. */
export function embedButton({ frame, copied }: State, { link, copy }: Controls): VNode | null {
  if (link === null || frame !== null) return null;
  const embed = (): void => {
    const address = `${publicAddress()}${link(true).hash}`.replaceAll('&', '&amp;').replaceAll('"', '&quot;');
    const look = 'width="900" height="500" style="border: 0; max-width: 100%" loading="lazy"';
    copy(`<iframe src="${address}" title="A replicated database, simulated" ${look}></iframe>`, 'embed');
  };
  const title = 'Copy an <iframe> for your own page, with the run up to the moment that is shown';
  return button({ class: 'embed', title, onClick: embed }, copied === 'embed' ? 'Copied' : 'Embed');
}

/** A frame has little room. */
export function fullPage({ frame }: State, { link }: Controls): VNode | null {
  if (frame === null || link === null || !hasAddress()) return null;
  return el('a', { href: link().hash, target: '_blank', rel: 'noopener' }, 'Full page');
}

/** A phone has no Ctrl-V, so it can paste only into a field. */
export function linkField({ frame }: State, { openLink }: Controls): VNode | null {
  if (openLink === null || frame !== null) return null;
  const open = (field: HTMLInputElement, text: string): void => {
    field.value = '';
    // This closes the keyboard of a phone, and gives the keys back to the page.
    field.blur();
    if (text !== '') openLink(text);
  };
  return el('input', {
    type: 'text',
    class: 'paste',
    placeholder: 'Paste a link',
    'aria-label': 'Paste a link',
    title: 'Open a link from another copy of the playground',
    enterkeyhint: 'go',
    onPaste: (event) => {
      event.preventDefault();
      open(event.currentTarget, event.clipboardData?.getData('text') ?? '');
    },
    onChange: ({ currentTarget }) => open(currentTarget, currentTarget.value),
  });
}
