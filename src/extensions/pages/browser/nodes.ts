/** A box for each node: what it is, a button that stops it or brings it back, and a menu with everything else that can be done to it. */
import type { VNode } from 'preact';
import { nodesOf, type PageAction, TRAITS } from '../../../cluster/model/action.ts';
import { bringBack, isAvailable, stateName } from '../../../cluster/model/diagnosis.ts';
import { formatDistribution } from '../../../lib/distribution.ts';
import { delayAction } from '../model/action-text.ts';
import type { ShownCluster, ShownNode } from '../model/dashboard-protocol.ts';
import { button, el, type Icon, icon } from './element.ts';
import { valueText } from './headline.ts';
import type { Controls, ShownWithCluster } from './shown.ts';

type NodeAct = Extract<PageAction, { readonly nodes: string } | { readonly groups: readonly string[] }>['kind'];

/** What the buttons of nodes do, and the node for which one of them was clicked a moment ago; null if there is none. */
interface Buttons {
  readonly controls: Controls;
  readonly pending: string | null;
}

export function nodes(shown: ShownWithCluster, controls: Controls): VNode {
  const { cluster } = shown;
  return el('div', { class: 'nodes' }, ...cluster.nodes.map((node) => box(shown, node, controls)));
}

function box(shown: ShownWithCluster, node: ShownNode, controls: Controls): VNode {
  const { cluster, state, source } = shown;
  const { id } = node;
  const { chosen } = state;
  const pending = state.pending && nodesOf(state.pending);
  const isOpen = chosen !== null && 'node' in chosen && chosen.node === id;
  const role = roleOf(cluster, node);
  const main = mainActOn(node);
  const buttons = { pending, controls };
  // What was recorded is over.
  const canAct = source !== 'recorded';
  const name = [el('strong', {}, id), readValue(shown, id) ?? el('span', { class: 'role' }, role)];
  const isCandidate =
    canAct && cluster.leader === null && isAvailable(node) && node.candidacy !== null && node.candidacy.kind !== 'impossible';
  const classes = ['node'];
  if (id === cluster.leader) classes.push('leader');
  if (!isAvailable(node)) classes.push('away');
  if (isOpen) classes.push('open');
  const toggleMenu = () => controls.tell({ kind: 'set', change: { chosen: isOpen ? null : { node: id } } });
  // The button that promotes a candidate takes the place of its role.
  const label = isCandidate ? name.slice(0, 1) : name;
  const heading = canAct
    ? button({ class: 'name', title: `What can be done to ${id}`, 'aria-expanded': isOpen, onClick: toggleMenu }, ...label)
    : el('div', { class: 'name' }, ...label);
  const hasMainButton = canAct && (cluster.hasProcesses || main === 'heal');
  return el(
    'div',
    // With a key, the focus never moves on to the buttons of another node when the order changes.
    { key: id, class: classes.join(' '), role: 'group', 'aria-label': `${id}, ${role}`, 'data-node': id },
    heading,
    isCandidate ? act('promote', node, 'candidate', buttons) : null,
    hasMainButton ? act(main, node, main === 'kill' ? 'power' : 'way-out', buttons) : null,
    isOpen ? menu(shown, node, buttons) : null,
  );
}

/** Shows the value of a read at the node that returned it, and at the leader. */
function readValue({ reading }: ShownWithCluster, id: string): VNode | null {
  if (reading === null) return null;
  const stored = [reading, reading.leader].find((each) => each?.node === id);
  const isStale = reading.isStale && reading.node === id;
  return stored ? el('span', { class: isStale ? 'read stale' : 'read' }, valueText(reading.key, stored)) : null;
}

/** Returns what the button beside the node's name does. */
function mainActOn(node: ShownNode): NodeAct {
  return bringBack([node])[0]?.kind ?? 'kill';
}

export function roleOf({ leader }: ShownCluster, { id, condition }: ShownNode): string {
  if (condition === 'running') return id === leader ? 'leader' : 'follower';
  return stateName(condition);
}

function menu({ cluster, source }: ShownWithCluster, node: ShownNode, buttons: Buttons): VNode {
  const isRunning = isAvailable(node);
  // Clients still reach a node that is cut off from the others.
  const canRead = source === 'simulated' && node.id !== cluster.leader && (isRunning || node.condition === 'cut off');
  const acts: readonly NodeAct[] = [
    ...(canRead ? (['read'] as const) : []),
    ...(isRunning && cluster.hasProcesses ? (['pause'] as const) : []),
    ...(isRunning ? (['partition'] as const) : []),
    ...(isRunning && node.id !== cluster.leader ? (['promote'] as const) : []),
    ...(!isRunning && cluster.hasProcesses && mainActOn(node) !== 'restart' ? (['kill'] as const) : []),
  ];
  const { delay } = node;
  return el(
    'div',
    { class: 'menu' },
    ...acts.map((each) => act(each, node, 'named', buttons)),
    delay === null ? null : delayField(formatDistribution(delay), node.id, buttons.controls),
  );
}

/** A field for the simulated delay of one follower, or of all. */
export function delayField(delay: string, node: string | null, { act: send, tell }: Controls): VNode {
  const whose = node ?? 'all followers';
  const field = el('input', {
    // A new value, and not the one that is being typed, makes a new field.
    key: delay,
    type: 'text',
    defaultValue: delay,
    'aria-label': `Delay to ${whose} in ms, for example 0-1000, 50 or lognormal:20,0.5`,
    title: `now ${delay}; for example 50, 0-1000 or lognormal:20,0.5`,
    onChange: (event) => {
      const action = delayAction(event.currentTarget.value, node ?? 'followers');
      if (action.ok) send(action.value);
      else tell({ kind: 'set', change: { failure: action.message } });
    },
  });
  return el('label', { class: 'delay' }, node === null ? 'delay to followers, ms' : 'delay, ms', field);
}

function act(what: NodeAct, node: ShownNode, kind: 'power' | 'way-out' | 'candidate' | 'named', { pending, controls }: Buttons): VNode {
  const word = what === 'read' ? 'Read' : (TRAITS[what].button ?? what);
  const name = `${word} ${node.id}`;
  // A second, impatient click would undo the first one.
  const isBusy = pending === node.id;
  return button(
    {
      // The button beside the name changes from Kill to Restart, and keeps the focus because it stays the same element.
      key: kind === 'power' || kind === 'way-out' ? 'main' : `${kind} ${what}`,
      class: `act ${kind}`,
      title: name,
      'aria-label': name,
      // A disabled button would lose the focus, and keyboard users would lose their place.
      'aria-disabled': isBusy,
      onClick: ({ detail: clicks }) => {
        // The action may have ended before the second click of a double click.
        if (isBusy || clicks > 1) return;
        if (what === 'promote' && node.candidacy?.kind === 'unsafe') controls.tell({ kind: 'set', change: { question: node.id } });
        else controls.act(what === 'partition' || what === 'heal' ? { kind: what, groups: [node.id] } : { kind: what, nodes: node.id });
      },
    },
    kind === 'candidate' ? null : icon(what satisfies Icon),
    kind === 'power' || kind === 'way-out' ? null : el('span', {}, word),
  );
}
