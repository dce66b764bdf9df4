/** The events in charts over time: when each begins and ends. */

import { expect } from 'vitest';
import { z } from 'zod';
import { EventLog } from '../../../src/bench/execute/event-log.ts';
import type { NodePair } from '../../../src/cluster/spec/runtime-settings.ts';
import { command, number, text } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';

const NODES = ['n1', 'n2', 'n3', 'n4'];

function pairsOf(groups: readonly string[][]): NodePair[] {
  const [some = [], others] = groups;
  return some.flatMap((id) => (others ?? NODES.filter((other) => other !== id)).map((other): NodePair => [id, other]));
}

const KINDS = ['quorum', 'network', 'kill', 'restart', 'pause', 'resume', 'slow-disk', 'mend-disk', 'partition', 'heal', 'gone'] as const;
const ACTION = z.tuple([number, z.enum(KINDS), text.default('')]);

/**
 * Each line of the body is an action: its time in ms, its kind and its nodes. A partition or its end is between two groups, or between
 * nodes and all others. `gone` is the end of the cluster. The run takes 100 ms.
 */
const events = command({
  body: 'required',
  run: ({ body }) => {
    const recorded = new EventLog();
    for (const line of body.split('\n')) {
      const [atMs, kind, nodes] = ACTION.parse(line.split(' '));
      const groups = nodes === '' ? [] : nodes.split('|').map((group) => group.split(','));
      const isOfLinks = kind === 'partition' || kind === 'heal';
      if (kind === 'gone') recorded.endAll(atMs);
      else recorded.add({ kind, text: line, nodes: groups.flat(), pairs: isOfLinks ? pairsOf(groups) : [] }, atMs);
    }
    const lines = recorded.list(100).map(({ kind, nodes, at_ms, until_ms }) => {
      expect(until_ms ?? at_ms, 'an event ends after it begins').toBeGreaterThanOrEqual(at_ms);
      return `${at_ms}${until_ms === null ? '' : ` to ${until_ms}`}: ${kind} ${nodes}`;
    });
    return lines.join('\n');
  },
});

goldenTests(import.meta, () => ({ commands: { events } }));
