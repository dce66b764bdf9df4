/** By which names and addresses nodes find each other. plays/names.txt has the names that a node answers to. */
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../cluster/sandbox.ts';
import { put } from '../../support/raw-http.ts';
import { RealNode } from '../../support/real-node.ts';

test('a follower without a list of nodes answers to any name that its leader uses, also with dots', async () => {
  const port = await freePorts(2);
  // The names are resolved as in the network of a compose file.
  const lookup = `import dns from 'node:dns'; const { lookup } = dns;
    dns.lookup = (name, ...rest) => lookup(name.replace('follower.one', '127.0.0.1'), ...rest);`;
  const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(lookup)}`;
  const common = { STORE: 'memory', HOST: '127.0.0.1', DELAY: '0' };
  const leader = new RealNode({
    ...common,
    ROLE: 'leader',
    PORT: `${port}`,
    FOLLOWER_URLS: `http://follower.one:${port + 1}`,
    NODE_OPTIONS,
  });
  for (const node of [leader, new RealNode({ ...common, ROLE: 'follower', PORT: `${port + 1}` })]) {
    node.start();
    onTestFinished(async () => void (await node.kill()));
  }
  await leader.reaches('is open', ({ phase }) => phase === 'open');
  expect((await put(port, '/kv/city', '{"value":1}')).status).toBe(200);
});
