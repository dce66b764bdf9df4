import { expect, test } from 'vitest';
import { parseIpcs } from '../../../../src/extensions/databases/postgres/shared-memory.ts';

test('what ipcs prints on macOS gives the segments and who uses them', () => {
  const text = `IPC status from <running system> as of Sun Dec 20 18:00:00 CET 2026
T     ID     KEY        MODE       OWNER    GROUP NATTCH
Shared Memory:
m  65536 0x0052e2c1 --rw-------      ada    staff      5
m 131073 0xf052e2c2 --rw-------      ada    staff      0

`;
  expect(parseIpcs(text)).toEqual([
    { key: 0x52e2c1, id: 65536, attached: 5 },
    { key: 0xf052e2c2 - 2 ** 32, id: 131073, attached: 0 },
  ]);
});
