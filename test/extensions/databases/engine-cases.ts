/** What the simulation of the gateway assumes of a database. The same cases run on its model and on the real servers, one after another. */
import { expect } from 'vitest';
import type { Engine } from '../../../src/extensions/databases/engines/engine.ts';
import type { Gateway } from '../../../src/extensions/databases/engines/gateway/gateway.ts';
import { type Time, until, within } from '../../../src/io/wait.ts';
import type { Flavor } from './sim/model-server.ts';

/** Three nodes with quorum 1, of which n1 leads. */
export interface Rig {
  readonly flavor: Flavor;
  readonly gateway: Gateway;
  readonly engine: Engine;
  readonly time: Time;
  signal(node: number, signal: 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): unknown;
  start(node: number): unknown;
}

const PATIENT_MS = 50_000;
/** For a call that cannot succeed, however long it waits. */
const FUTILE_MS = 200;
const NEVER_ABORTED = new AbortController().signal;

type Cases = Record<string, () => Promise<void>>;
type Tools = ReturnType<typeof createTools>;

export async function runEngineCases(rig: Rig): Promise<void> {
  const tools = createTools(rig);
  for (const [title, run] of Object.entries((rig.flavor === 'etcd' ? electionCases : promotionCases)(rig, tools))) {
    await tools.settle();
    await run().catch((error: Error) => {
      throw Object.assign(error, { message: `${title}: ${error.message}` });
    });
  }
}

function createTools({ gateway, engine, time }: Rig) {
  let writes = 0;
  const write = (node: number, timeoutMs = PATIENT_MS, quorum = gateway.quorum): Promise<string> =>
    engine.write(node, { key: `k${++writes}`, value: '1', quorum, timeoutMs }).then(
      ({ failureReason }) => (failureReason === null ? 'acknowledged' : 'unknown'),
      (error) => (engine.isServerError(error) ? 'rejected' : 'unreachable'),
    );
  const eventually = async (what: string, isMet: () => Promise<boolean>): Promise<void> =>
    expect(await until(() => isMet().catch(() => false), { withinMs: PATIENT_MS, everyMs: 20, time }), what).toBe(true);
  const cut = (node: number, id: string, isCut: boolean): void =>
    gateway.changeNetwork(node, { nodes: { [id]: { is_partitioned: isCut } } });
  const settle = async (): Promise<void> => {
    await eventually('all replicas stream', async () => {
      const { phase, replicas } = await gateway.status(gateway.roles.primary);
      return phase === 'open' && replicas.every(({ is_up, link }) => is_up && link === 'stream');
    });
    await gateway.catchUp(PATIENT_MS, NEVER_ABORTED);
  };
  return { write, eventually, cut, settle };
}

function electionCases({ gateway, engine, signal, start }: Rig, { write, eventually }: Tools): Cases {
  const termAt = async (node: number): Promise<number> => (await engine.status(node)).electedIn ?? 0;
  return {
    'only the leader reports a term, and a follower forwards writes': async () => {
      expect([engine.control, (await termAt(0)) > 0, await termAt(1), await write(1)]).toEqual([null, true, 0, 'acknowledged']);
    },
    'a handover raises the term': async () => {
      const term = await termAt(0);
      await gateway.promote(1, {});
      expect(await termAt(1)).toBeGreaterThan(term);
    },
    'a majority elects a member that has all writes, and a minority acknowledges none': async () => {
      expect(await write(1)).toBe('acknowledged');
      const [term, { head }] = [await termAt(1), await engine.status(1)];
      await signal(1, 'SIGKILL');
      await eventually('another member leads', async () => (await termAt(gateway.roles.primary)) > term);
      const { primary } = gateway.roles;
      expect(await write(primary)).toBe('acknowledged');
      expect((await engine.status(primary)).head).toBeGreaterThan(head);
      await signal(2 - primary, 'SIGKILL');
      expect(await write(primary, FUTILE_MS)).toBe('unknown');
      await start(1);
      await eventually('n2 catches up', async () => (await engine.status(1)).head > head);
    },
  };
}

function promotionCases({ flavor, gateway, engine, time, signal, start }: Rig, { write, eventually, cut, settle }: Tools): Cases {
  const control = engine.control ?? expect.fail('the gateway chooses the primary');
  return {
    'only the primary takes writes': async () => {
      expect([await write(0), await write(1, PATIENT_MS, 0)]).toEqual(['acknowledged', 'rejected']);
    },
    'the traits are those of the database': async () => {
      expect([engine.rollsBack, !control.retire, !engine.appliesLogOnPromotion]).toEqual(Array(3).fill(flavor !== 'postgres'));
      expect([control.pausesReplay, engine.setQuorum !== undefined]).toEqual(Array(2).fill(flavor !== 'redis'));
    },
    'a replica that is cut off stays connected, and has a part of the log': async () => {
      cut(0, 'n3', true);
      expect(await write(0)).toBe('acknowledged');
      const [second, third] = [await engine.status(1), await engine.status(2)];
      expect(third.isStreaming).toBe(true);
      expect(third.received).toBeLessThan(second.received);
      expect([await control.compareLog(2, 1), await control.compareLog(1, 2)]).toEqual(['contained', 'ahead']);
      cut(0, 'n3', false);
    },
    'a write without its quorum takes effect later': async () => {
      const { head } = await engine.status(1);
      gateway.changeNetwork(0, { nodes: { '*': { loss: 1 } } });
      expect(await write(0, FUTILE_MS)).toBe('unknown');
      expect((await engine.status(1)).head).toBe(head);
      gateway.changeNetwork(0, { nodes: { '*': { loss: 0 } } });
      await eventually('n2 has the write', async () => (await engine.status(1)).head > head);
    },
    'setting the same quorum again repairs a server that has lost it': async () => {
      await engine.setQuorum?.(0, 0);
      await gateway.setQuorum(1);
      cut(0, '*', true);
      expect(await write(0, FUTILE_MS)).toBe('unknown');
      cut(0, '*', false);
    },
    'a frozen server keeps its incarnation, and responds when it resumes': async () => {
      const incarnation = await control.incarnationOf(2);
      await signal(2, 'SIGSTOP');
      const status = engine.status(2);
      expect([await within(FUTILE_MS, status, time), await control.incarnationOf(2)]).toEqual([null, incarnation]);
      await signal(2, 'SIGCONT');
      expect((await status).isStreaming).toBe(true);
    },
    'a primary that starts has a new incarnation, and opens with its data': async () => {
      const [incarnation, { head }] = [await control.incarnationOf(0), await engine.status(0)];
      await signal(0, 'SIGKILL');
      await eventually('n1 refuses connections', () =>
        control.incarnationOf(0).then(
          () => false,
          ({ code }) => code === 'ECONNREFUSED',
        ),
      );
      await start(0);
      await settle();
      expect(await control.incarnationOf(0)).not.toBe(incarnation);
      expect((await engine.status(0)).head).toBeGreaterThanOrEqual(head);
    },
    'a fenced primary rejects writes until it leads again': async () => {
      await control.fence(0);
      expect(await write(0, PATIENT_MS, 0)).not.toBe('acknowledged');
      const minPosition = await control.positionOf?.(0);
      const order = { epoch: 1, quorum: 1, minPosition, throwIfSuperseded: () => undefined };
      if (minPosition !== undefined) await expect(engine.lead(0, { ...order, minPosition: minPosition + 1 })).rejects.toThrow('a new log');
      await engine.lead(0, order);
      await settle();
      expect(await write(0)).toBe('acknowledged');
    },
    'a replica serves its log, and a later epoch has higher positions than a longer log': async () => {
      cut(0, 'n3', true);
      expect(await write(0)).toBe('acknowledged');
      cut(0, 'n2', true);
      const { received } = await engine.status(0);
      expect(await write(0, FUTILE_MS)).toBe('unknown');
      await eventually('n1 has logged the write', async () => (await engine.status(0)).received > received);
      const old = await engine.status(0);
      await signal(0, 'SIGKILL');
      expect(await gateway.promote(2, { timeout_ms: PATIENT_MS })).toMatchObject({ forced: false, log: { source: 'n2' } });
      expect((await engine.status(2)).position).toBeGreaterThan(old.position);
      cut(0, '*', false);
      await start(0);
      await settle();
      expect(await control.compareLog(0, 2)).toBe('contained');
    },
    'a held replica acknowledges what it does not apply, unless its link holds it': async () => {
      gateway.turnHoldOn();
      await settle();
      cut(2, 'n1', true);
      const { head } = await engine.status(1);
      expect(await write(2, control.pausesReplay ? PATIENT_MS : FUTILE_MS)).toBe(control.pausesReplay ? 'acknowledged' : 'unknown');
      const held = await engine.status(1);
      expect([held.head, held.received > held.position]).toEqual([head, control.pausesReplay]);
    },
  };
}
