/**
 * Plays of the marks in charts over time. An input has the actions of a run with their times, in ms. A partition or its end is between two groups, or of nodes from all
 * the others, and `gone` is the end of the cluster. Its result has the marks, with when they began and ended. The run takes 100 ms.
 */
import { test } from 'vitest';
import { Marks } from '../../../src/bench/execute/recorder.ts';
import type { MarkKind } from '../../../src/cluster/model/action.ts';
import type { Pair } from '../../../src/cluster/spec/runtime-settings.ts';
import { expectPlay } from '../../support/play.ts';

const NODES = ['n1', 'n2', 'n3', 'n4'];

function pairsOf(groups: readonly string[][]): Pair[] {
  const [some = [], others] = groups;
  return some.flatMap((id) => (others ?? NODES.filter((other) => other !== id)).map((other): Pair => [id, other]));
}

test('marks.txt', async () => {
  await expectPlay('test/bench/plays/marks.txt', async (input) => {
    const marks = new Marks();
    for (const text of input.split('; ')) {
      const [at, kind, nodes = ''] = text.split(' ');
      const groups = nodes === '' ? [] : nodes.split('|').map((group) => group.split(','));
      const isOfLinks = kind === 'partition' || kind === 'heal';
      if (kind === 'gone') marks.endAll(Number(at));
      else marks.add({ kind: kind as MarkKind, text, nodes: groups.flat(), pairs: isOfLinks ? pairsOf(groups) : [] }, Number(at));
    }
    const shown = marks
      .list(100)
      .map(({ kind, nodes, at_ms, until_ms }) => `${kind} ${nodes} ${at_ms}${until_ms === null ? '' : `-${until_ms}`}`);
    return shown.join('; ').replaceAll('  ', ' ');
  });
});
