/** The schedule of faults depends only on the seed, and never takes away more nodes than allowed. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { type ChaosSchedule, planSchedule, retargetFault, type ScheduleOptions } from '../../../src/bench/plan/chaos-schedule.ts';
import { describeAction, FAULT_KINDS, type FaultKind } from '../../../src/cluster/model/action.ts';
import { nodeIds, parseDelayOption } from '../../../src/cluster/spec/spec.ts';
import { command, flag, list, number } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { defined } from '../../support/datadriven/values.ts';

const OPTIONS: ScheduleOptions = {
  seed: 1,
  forMs: 60_000,
  kinds: FAULT_KINDS,
  nodes: nodeIds(5),
  quorum: 3,
  delay: parseDelayOption('0-200'),
  promotesAlone: false,
  failoverMs: 0,
  returnMs: 1_000,
};

function schedule(wish: Partial<ScheduleOptions> = {}): ChaosSchedule {
  const planned = planSchedule({ ...OPTIONS, ...wish });
  if (!planned.ok) throw new Error(planned.message);
  return planned.value;
}

/** Prints for each fault when it begins, in ms, how long it lasts, and what is done then. */
const scheduleCommand = command({
  options: {
    followers: number.default(5),
    kinds: list.pipe(z.array(z.enum(FAULT_KINDS))).optional(),
    forMs: number.optional(),
    failoverMs: number.optional(),
    seed: number.optional(),
    quorum: number.optional(),
    promotesAlone: flag,
    endsOldLeader: flag,
  },
  run: ({ followers, ...options }) => {
    const planned = planSchedule({ ...OPTIONS, nodes: nodeIds(followers), ...defined(options) });
    if (!planned.ok) return planned.message;
    const texts = planned.value.episodes.map(({ atMs, forMs, fault: { text: title, begin, end, victims } }) => {
      const away = victims.length === 0 ? '' : `, ${victims.join()} away`;
      const done = describeAction(begin) === title ? '' : ` (${describeAction(begin)})`;
      return `${atMs}: ${title}${done}${end === null ? '' : `, after ${forMs} ms ${describeAction(end)}`}${away}`;
    });
    return texts.join('\n');
  },
});

goldenTests(import.meta, () => ({ commands: { schedule: scheduleCommand } }));

const wishes = fc.record({
  seed: fc.integer({ min: 0, max: 1_000_000 }),
  forMs: fc.integer({ min: 3_000, max: 120_000 }),
  kinds: fc.uniqueArray(fc.constantFrom<FaultKind>(...FAULT_KINDS), { minLength: 1 }),
  nodes: fc.integer({ min: 2, max: 9 }).map(nodeIds),
  quorum: fc.constant(1),
  returnMs: fc.integer({ min: 1, max: 3_000 }),
});

test('at most a minority of the nodes is away at any time, a node has one fault at a time, and all end within the run', async () => {
  await fc.assert(
    fc.property(wishes, (wish) => {
      const { episodes, maxAway } = schedule(wish);
      expect(maxAway).toBeLessThan(wish.nodes.length / 2);
      for (const { atMs, forMs, fault } of episodes) {
        const meanwhile = episodes
          .filter((other) => other.atMs <= atMs && atMs <= other.atMs + other.forMs)
          .flatMap((other) => other.fault.victims);
        expect(new Set(meanwhile).size).toBe(meanwhile.length);
        expect(meanwhile.length).toBeLessThanOrEqual(maxAway);
        expect(atMs + forMs).toBeLessThanOrEqual(wish.forMs);
        expect(wish.kinds).toContain(fault.kind);
      }
    }),
    { numRuns: 40 },
  );
});

test('a node that is promoted is there and does not lead yet', async () => {
  await fc.assert(
    fc.property(wishes, (wish) => {
      let leader = wish.nodes[0];
      const { episodes } = schedule({ ...wish, kinds: ['promote', 'kill'] });
      for (const [index, { fault, atMs }] of episodes.entries()) {
        const { begin } = fault;
        if (begin.kind !== 'promote') continue;
        const away = episodes.slice(0, index).filter((other) => other.atMs + other.forMs + wish.returnMs > atMs);
        expect([leader, ...away.flatMap((other) => other.fault.victims)]).not.toContain(begin.nodes);
        leader = begin.nodes;
      }
    }),
  );
});

test('a fault that is meant for the leader hits the leader, which changes places with the planned one everywhere', () => {
  const [cut] = schedule({ kinds: ['partition'], seed: 3 }).episodes.filter(({ fault }) => fault.victims.includes('n1'));
  const meant = retargetFault(cut!.fault, 'n1', 'n4');
  expect(meant).toMatchObject({
    text: 'partition n4 | the rest',
    begin: { kind: 'partition', groups: ['n4', 'n2,n3,n1,n5,n6'] },
    end: { kind: 'heal', groups: ['n4', 'n2,n3,n1,n5,n6'] },
    victims: ['n4'],
  });
  expect(retargetFault(meant, 'n1', 'n4')).toEqual(cut!.fault);
});
