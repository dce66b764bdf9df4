/** Links, lessons and the dashboard's page send actions as text. A kind that cannot be read again would be refused there. */
import { expect, test } from 'vitest';
import type { PageAction } from '../../../../src/cluster/model/action.ts';
import { formatAction, parseAction } from '../../../../src/extensions/pages/model/action-text.ts';

/** One action of each kind. The type checker asks for a new kind here. */
const ACTIONS = {
  quorum: { kind: 'quorum', quorum: 4 },
  network: {
    kind: 'network',
    change: { nodes: 'n2', delay: { all: { kind: 'uniform', min: 0, max: 200 }, perNode: new Map() }, loss: null },
  },
  kill: { kind: 'kill', nodes: 'n1' },
  pause: { kind: 'pause', nodes: 'n1' },
  resume: { kind: 'resume', nodes: 'n1' },
  restart: { kind: 'restart', nodes: 'n1' },
  promote: { kind: 'promote', nodes: 'n2', isForced: true },
  partition: { kind: 'partition', groups: ['n3'] },
  heal: { kind: 'heal', groups: ['n3'] },
  rate: { kind: 'rate', rate: 0.5 },
  read: { kind: 'read', nodes: 'n2' },
  write: { kind: 'write' },
} as const satisfies { [Kind in PageAction['kind']]: Extract<PageAction, { readonly kind: Kind }> | PageAction };

test.each(Object.entries(ACTIONS))('the text of the action %s is read as the same action', (_kind, action) => {
  expect(parseAction(formatAction(action))).toEqual({ ok: true, value: action });
  expect(parseAction(`kvctl ${formatAction(action)}`)).toEqual({ ok: true, value: action });
});
