import { expect, test } from 'vitest';
import { requireEngine } from '../../../../../support/require.ts';
import { startBehindGateway } from '../../../gateway-fixture.ts';

test.for(['postgres', 'mariadb', 'redis'] as const)(
  '%s: a held replica with a delay of an hour connects again at once, and the write that it lacks keeps its delay',
  async (name, context) => {
    requireEngine(context, name);
    const { gateway, engine, links } = await startBehindGateway(name);
    const link = links[2] ?? expect.fail('n3 has a link');
    const { isLogRequest } = link;
    let hasAskedForLog = false;
    link.isLogRequest = (message) => {
      const isRequest = isLogRequest?.(message) === true;
      hasAskedForLog ||= isRequest;
      return isRequest;
    };
    const { signal } = new AbortController();
    await gateway.setQuorum(0);
    gateway.turnHoldOn();
    await gateway.catchUp(60_000, signal);
    gateway.changeNetwork(0, { nodes: { n3: { delay: '3600000' } } });
    await engine.write(0, { key: 'late', value: '1', quorum: 0, timeoutMs: 60_000 });
    link.reset();
    await expect.poll(() => hasAskedForLog).toBe(true);
    await expect(gateway.catchUp(500, signal, { skipsDelays: false })).rejects.toMatchObject({ code: 'not_caught_up' });
    expect(await engine.read(2, 'late', { primary: 0 })).toBeNull();
    await gateway.catchUp(60_000, signal);
    expect(await engine.read(2, 'late', { primary: 0 })).toMatchObject({ value: '1' });
  },
);
