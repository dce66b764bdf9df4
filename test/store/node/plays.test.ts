/** What nodes answer to requests, as plays. requests.test.ts has what a line of text cannot show: slow clients and large bodies. */
import { afterAll, beforeAll, test } from 'vitest';
import { expectHttpPlay } from '../../support/http-play.ts';
import { LAB_NAMES } from '../../support/lab-compose.ts';
import { startHere } from '../../support/nodes-here.ts';
import { expand, expectPlay } from '../../support/play.ts';
import { RawConnection } from '../../support/raw-http.ts';
import type { RealCluster } from '../../support/real-node.ts';

let cluster: RealCluster;
beforeAll(async () => {
  cluster = await startHere({ followers: 1, environment: { ALLOWED_HOSTS: 'kv.example, Other.Example' } });
});
afterAll(() => cluster[Symbol.asyncDispose]());

test.each(['bodies (failures 46, 52, 54)', 'hosts (failure 68)', 'paths (failure 54)', 'queries', 'quorum (failure 33)'])('%s', (title) =>
  expectHttpPlay(`test/store/node/plays/${title.split(' ')[0]}.txt`, cluster.nodes, { token: cluster.token }),
);

test('bytes (failures 46, 47, 48, 68)', () =>
  expectPlay('test/store/node/plays/bytes.txt', async (input) => {
    const words = {
      JSON: 'Content-Type: application/json',
      TOKEN: `Authorization: Bearer ${cluster.token}`,
      STREAM: 'Connection: upgrade⏎Upgrade: kvctl-replication⏎kvctl-from: n2',
      PORT: cluster.leader.port,
      '⏎': '\r\n',
      '⊣': '',
    };
    const text = Object.entries(words).reduce((so, [word, meaning]) => so.replaceAll(word, `${meaning}`), expand(input));
    const bytes = text.replace(/\\x(..)/g, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
    const connection = new RawConnection(cluster.leader.port).send(Buffer.from(bytes, 'latin1'));
    if (input.endsWith('⊣')) connection.socket.end();
    const answers = await connection.toEnd().finally(() => connection.close());
    const lines = answers.map(({ status, headers, text }) => `${status} ${headers.connection} ${text}`.trim());
    // The codes of the parser differ between the versions of Node.
    return [...lines, connection.rest]
      .join('\n')
      .trim()
      .replace(/(?<="version":")[\d.]+|(?<=HPE_)\w+/g, '…');
  }));

test.each(LAB_NAMES)('%s', async (lab) => {
  await using speaking = await startHere({ followers: 1, environment: { DIALECT: lab } });
  await expectHttpPlay(`test/store/node/plays/${lab}.txt`, speaking.nodes, { token: speaking.token, isNative: false });
});
