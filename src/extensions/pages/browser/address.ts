/**
 * What stands behind the # of the playground's address: a run or a step of a lesson, and how the page shows it. A frame can be without an
 * address of its own, as in notebooks and course platforms, so nothing may depend on one.
 */

export interface Named {
  /** The run as cluster/simulation/session-text.ts reads it, or `lesson=NAME step=2`. */
  readonly text: string;
  /** The quorum with which the run is compared; null if it is shown alone. */
  readonly compared: number | null;
  /** True in a frame of another page, which has little room. */
  readonly isEmbedded: boolean;
}

/** Returns null if it cannot be read. */
export function readHash(hash: string): Named | null {
  let all = '';
  try {
    all = decodeURIComponent(hash.replace(/^#/, '')).replaceAll('+', ' ').replaceAll(';', '\n');
  } catch {
    return null;
  }
  const [first = '', ...actions] = all.split('\n');
  const words = first.split(' ').filter((word) => word !== '');
  const compared = words.findLast((word) => /^compare=\d{1,2}$/.test(word));
  const text = [words.filter((word) => word !== compared && word !== 'embed=1').join(' '), ...actions].join('\n');
  return {
    text,
    compared: compared === undefined ? null : Number(compared.replace('compare=', '')),
    isEmbedded: words.includes('embed=1'),
  };
}

/**
 * Returns the hash of the link in a text, which may be a sentence or the element of “Embed”; null if it has none. What precedes the # is
 * ignored, because it may be the address of another copy of the playground.
 */
export function hashIn(text: string): string | null {
  const [hash] = /#[^\s"<>]+/.exec(text) ?? [];
  if (hash === undefined) return null;
  return hash
    .replace(/[.,;:!?)\]'’”]{1,9}$/, '')
    .replaceAll('&amp;', '&')
    .replace('+embed=1', '');
}

/** Returns the part behind the #. */
export function writeHash(text: string): string {
  return `#${encodeURI(text.replaceAll(' ', '+').replaceAll('\n', ';'))}`;
}

/** Names what the page shows, if it has an address. */
export function nameAddress(hash: string): void {
  try {
    history.replaceState(null, '', hash);
  } catch {
    // Some frames must not change theirs.
  }
}

/** True if links to other parts of this page lead there, and not to the page around it. */
export function hasAddress(): boolean {
  return !/^(?:about|data|blob):/.test(location.protocol);
}

/** Where an address of this page opens: on any machine, or only on this one. A frame without an address has `none`. */
export type Reach = 'public' | 'file' | 'localhost' | 'none';

export function reachOfPage(): Reach {
  if (!hasAddress()) return 'none';
  if (!location.protocol.startsWith('http')) return 'file';
  return /^(?:localhost|127\..*|\[::1\])$/.test(location.hostname) ? 'localhost' : 'public';
}

/** Stands for the recipient's own copy of the playground. */
const FILE_NAME = 'playground.html';

/** Returns the address that opens this page in another tab. That of a file contains its path. */
export function addressOfPage(): string {
  return hasAddress() ? location.href.replace(/#.*/s, '') : FILE_NAME;
}

/** Returns the address for a text that is published. It says nothing about this machine. */
export function publicAddress(): string {
  return reachOfPage() === 'public' ? addressOfPage() : FILE_NAME;
}
