/** What opens above the page: the help, the question before a promotion that may lose writes, and the reason why an action failed. */
import type { VNode } from 'preact';
import { isAvailable } from '../../../cluster/model/diagnosis.ts';
import { list } from '../../../lib/text.ts';
import { button, el } from './element.ts';
import type { Controls, Shown } from './shown.ts';
import type { State } from './state.ts';

const KEYS: readonly (readonly [string, string])[] = [
  ['Space', 'pause or continue'],
  ['← →', 'go to the previous or next event (also with a presenter’s remote)'],
  ['0 – 9', 'set the write quorum; in a lesson, choose an answer'],
];

const ANSWERS: Readonly<Record<string, string>> = {
  'What is this?':
    'A database that is copied to several machines. ' +
    'Clients write to one of them, the leader. It sends each write to the others, the followers.',
  'What is a write quorum?':
    'The number of followers that must have stored a write before the client is told “stored”. ' +
    'The leader does not count. A higher quorum costs time, and protects more writes.',
  'How can an acknowledged write be lost?':
    'If all nodes that have it fail, and another node is promoted. Look for a ✓ with few filled squares below it.',
  'Why can a newer write be complete before an older one?':
    'Each message has its own delay, so some overtake others. The lesson “Why followers have gaps” shows it.',
  'What is a stale read?':
    'A read that misses an acknowledged write. In the playground, click the name of a follower, then “Read”: ' +
    'it reads the key of the last acknowledged write.',
  'How do I share a run, or open a link?':
    'In the playground, “Copy link” copies an address that shows the same moment. The address of a saved playground contains the path of its ' +
    'file, which “Share” and “Embed” leave out. To open a link from another computer, paste it into the field “Paste a link” at the bottom.',
  'What does “copies of a write” mean?':
    'The number of nodes that have a write when it is acknowledged: the leader and the quorum. The write exists as long as one of them keeps its data.',
  'What does “followers that may be down” mean?': 'Writes go on while this number of followers is down. With one more, every write fails.',
  'What does “safe failover after 2 failures” mean?':
    'Any two nodes may fail at the same time, also the leader. One of the others can then be promoted, and has every acknowledged write. ' +
    'New writes succeed only if enough followers are left for the quorum.',
};

export function help(state: State, { tell }: Controls): VNode | null {
  if (!state.isHelpOpen) return null;
  const close = (): void => tell({ kind: 'set', change: { isHelpOpen: false } });
  return el(
    'dialog',
    // With the focus on its button at the end, a small window would show the end first.
    { class: 'help', 'aria-label': 'Help', autofocus: true, ref: open, onClose: close },
    el('h2', {}, 'Keys'),
    el('dl', { class: 'keys' }, ...KEYS.flatMap(([key, text]) => [el('dt', {}, key), el('dd', {}, text)])),
    el('h2', {}, 'Questions'),
    el('dl', {}, ...Object.entries(ANSWERS).flatMap(([question, answer]) => [el('dt', {}, question), el('dd', {}, answer)])),
    state.commands.length === 0 ? null : el('h2', {}, 'Your clicks as commands'),
    state.commands.length === 0 ? null : el('pre', {}, [...state.commands].reverse().join('\n')),
    el('div', { class: 'buttons' }, button({ class: 'main', onClick: shut }, 'Close')),
  );
}

export function question({ state, cluster }: Shown, { act, tell }: Controls): VNode | null {
  const { question: asked } = state;
  if (asked === null) return null;
  const close = (): void => tell({ kind: 'set', change: { question: null } });
  const down = (cluster?.nodes ?? []).filter((node) => !isAvailable(node)).map(({ id }) => id);
  const why =
    cluster === null || down.length === 0
      ? 'Some acknowledged writes may be on no node that can be reached.'
      : `${list(down)} ${down.length === 1 ? 'is' : 'are'} down or unreachable. ` +
        `With quorum ${cluster.quorum}, an acknowledged write may be only there.`;
  return el(
    'dialog',
    { class: 'question', 'aria-label': `Promote ${asked}?`, ref: open, onClose: close },
    el('h2', {}, `Promote ${asked}? Acknowledged writes may be lost.`),
    el('p', {}, `${why} To keep all of them, bring a node back first.`),
    el(
      'div',
      { class: 'buttons' },
      button(
        {
          onClick: (event) => {
            // The dialog may have opened under the first click of a double click.
            if (event.detail > 1) return;
            shut(event);
            act({ kind: 'promote', nodes: asked, isForced: true });
          },
        },
        `Promote ${asked} anyway`,
      ),
      button({ class: 'main', autofocus: true, onClick: shut }, 'Cancel'),
    ),
  );
}

export function failure({ failure: message }: State, { tell }: Controls): VNode | null {
  if (message === null) return null;
  return el(
    'div',
    { class: 'failure', role: 'alert' },
    el('p', {}, message),
    button({ onClick: () => tell({ kind: 'set', change: { failure: null } }) }, 'Close'),
  );
}

function open(dialog: HTMLDialogElement | null): void {
  if (dialog === null || dialog.open) return;
  dialog.showModal();
  // The button in focus is at the end.
  dialog.scrollTop = 0;
}

/** Lets the browser close the dialog, which gives the focus back to where it was. The event of that changes the state. */
function shut({ currentTarget }: { readonly currentTarget: HTMLElement }): void {
  currentTarget.closest('dialog')?.close();
}
