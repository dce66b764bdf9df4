/** A node of kvctl's store and the gateway of a database (test/extensions/databases/e2e/databases/servers/api.slow.test.ts) give the same responses to the same golden files. */
import { describe } from 'vitest';
import { httpCommands } from '../../store/node/http-commands.ts';
import { command } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import type { Fixture } from '../../support/datadriven/run.ts';
import { NodesHere } from '../../support/nodes-here.ts';
import { TOKEN } from '../../support/real-node.ts';

describe('a node', () => {
  goldenTests(import.meta, async (): Promise<Fixture> => {
    const nodes = await NodesHere.plan({ followers: 2, quorum: 1 });
    const commands = {
      cluster: command({ run: async () => void (await nodes.startAll()) }),
      ...httpCommands({ token: TOKEN, portOf: (id) => nodes.nodeOf(id).port, isNative: () => true }),
    };
    return { commands };
  });
});
