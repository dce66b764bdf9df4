/** Databases in versions and states that are hard to come by. test/extensions/databases/e2e/databases/servers/scripted-contract.slow.test.ts holds the scripted answers against real servers. */
import { expect, test } from 'vitest';
import { z } from 'zod';
import { Connection } from '../../../../src/extensions/databases/mariadb/connection.ts';
import { dialectOf, withOldNames } from '../../../../src/extensions/databases/mariadb/existing/dialect.ts';
import { roleOf } from '../../../../src/extensions/databases/mariadb/roles.ts';
import { assignmentsOf, type Commands, command, flag, number, text } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { existingFixture, type Stage } from './existing-fixture.ts';
import { Scripted } from './scripted.ts';

const connect = ({ port }: Scripted): Promise<Connection> =>
  Connection.open({ place: { host: '127.0.0.1', port }, user: 'a', timeoutMs: 20_000 });

function scriptedCommands(stage: Stage): Commands {
  let servers: readonly Scripted[] = [];
  const serverAt = (port?: number): Scripted =>
    servers.find((server) => server.port === (port ?? server.port)) ?? expect.fail('no such server');
  return {
    scripted: command({
      args: { protocol: z.enum(['redis', 'etcd', 'mysql']) },
      run: async ({ protocol }) => {
        servers = await Promise.all([0, 1, 2].map(() => Scripted.start(protocol)));
        stage.use(servers.map(({ port }) => port));
      },
    }),
    answer: command({
      args: { port: number, beginning: text },
      options: { always: flag },
      body: 'required',
      run: ({ port, beginning, always, body }) => void serverAt(port).answers.push({ beginning, answer: body, isLasting: always }),
    }),
    forget: command({
      run: () => {
        for (const server of servers) server.forget();
      },
    }),
    heard: command({ isRead: true, run: () => [...serverAt().heard].join('\n') }),
    // Takes the variables of a primary, and a row of each replica in the body. Shows whether each has the last commit, and whether it is applied.
    follow: command({
      rest: 'VARIABLE=VALUE',
      body: 'optional',
      run: async ({ rest, body }) => {
        const server = await connect(serverAt());
        const mark = await dialectOf(new Map(Object.entries(assignmentsOf(rest)))).markOf(server);
        const received = body === '' ? [] : body.split('\n').map((row) => mark.isReceived(withOldNames(JSON.parse(row))));
        return JSON.stringify({ received, applied: await mark.untilApplied(server, { channel_name: 'c' }).finally(() => server.close()) });
      },
    }),
  };
}

goldenTests(import.meta, () => existingFixture(scriptedCommands));

test.each([
  [0, false],
  [1, true],
  ['OFF', false],
  ['ON', true],
  ['NO_LOCK', true],
])('a MariaDB that reports read_only as %j is read-only: %s', async (readOnly, isReadOnly) => {
  const scripted = await Scripted.start('mysql');
  scripted.answers.push({ beginning: 'select', answer: JSON.stringify([{ readOnly, logged: '', applied: '' }]), isLasting: true });
  const server = await connect(scripted);
  expect(await roleOf(server).finally(() => server.close())).toMatchObject({ isReadOnly });
});

test('a request without a scripted answer gets an error, and is recorded to fail its test', async () => {
  const scripted = await Scripted.start('mysql');
  const server = await connect(scripted);
  await expect(server.query('show engines').finally(() => server.close())).rejects.toThrow('error 1235');
  expect(scripted.unknown.splice(0)).toEqual(['show engines']);
});
