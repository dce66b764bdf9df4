/** Reads the test and the analysis of a submission, and runs the test in a container beside the servers. */

import type { ProgramRun } from '../../labs/servers.ts';
import { textsOf } from '../../labs/source-files.ts';
import type { Submission } from '../../labs/submission/submission.ts';
import type { HandedIn } from '../harness/graded-servers.ts';
import { submittedFiles } from './generated-files.ts';
import { DIRECTORY, IMAGES, NOT_PREPARED, PROGRAMS, planTest, type TestPlan, testFiles } from './integration-test.ts';
import { findLatencyTables, TABLE_FILES } from './latency-table.ts';
import { plotFiles } from './manual-review.ts';

/** How long a test may run, in ms, with the installation of what it needs. */
const TEST_MS = 3 * 60_000;
/** No service of a submission should have this name. */
const NAME = 'kvctl-integration-test';

/**
 * Makes the published ports available on localhost, as on the author's machine. PORTS has lines like `5001 f1 5000`. Both
 * programs connect a client to the server, and pass on everything.
 */
const FORWARD = {
  python3: `import os, socket, threading
def copy(source, target):
    try:
        while True:
            data = source.recv(65536)
            if not data: break
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)
    except OSError: pass
def serve(listener, address):
    while True:
        client = listener.accept()[0]
        try: server = socket.create_connection(address)
        except OSError:
            client.close()
            continue
        for pair in ((client, server), (server, client)): threading.Thread(target=copy, args=pair).start()
for line in os.environ["PORTS"].split("\\n"):
    port, host, inside = line.split()
    listener = socket.create_server(("127.0.0.1", int(port)))
    threading.Thread(target=serve, args=(listener, (host, int(inside)))).start()
print("ready", flush=True)`,
  node: `const { connect, createServer } = require('node:net');
const { once } = require('node:events');
Promise.all(process.env.PORTS.split('\\n').map((line) => {
  const [port, host, inside] = line.split(' ');
  const server = createServer((client) => {
    const other = connect(inside, host);
    for (const [from, to] of [[client, other], [other, client]]) from.on('error', () => to.destroy()).pipe(to);
  });
  return once(server.listen(port, '127.0.0.1'), 'listening');
})).then(() => console.log('ready'));`,
} as const;

/** `root` is the directory of the submission. */
export function handedIn(root: string, submission: Submission): HandedIn {
  const { authored: files, runs } = submittedFiles(root);
  const like = (pattern: RegExp) => files.filter((file) => pattern.test(file));
  const test = planFor(submission, () => planTest(textsOf(root, testFiles(files)), textsOf(root, like(/(^|\/)package\.json$/))));
  return {
    tables: textsOf(root, like(TABLE_FILES)).flatMap(findLatencyTables),
    plots: plotFiles(files),
    runs,
    test,
    runTest: async () => {
      // The checks have left data and other settings, and replicas that may differ.
      await submission.startAfresh();
      return runTest(root, submission, test);
    },
  };
}

function planFor({ plan: { tester } }: Submission, otherwise: () => TestPlan): TestPlan {
  if (tester === null) return otherwise();
  const { name, refused, missingDependencies } = tester;
  if (refused.length === 0) return { kind: 'service', service: name, missingDependencies };
  return { kind: 'not-run', files: [], why: `the service ${name} asks for more than its own container (${refused.join('; ')})` };
}

async function runTest(root: string, submission: Submission, test: TestPlan): Promise<ProgramRun> {
  const { plan, leaderImageAndNetworks: place } = submission;
  if (test.kind === 'service' && plan.tester !== null) return submission.runProgram(plan.tester, TEST_MS);
  if (test.kind !== 'program') throw new Error(`there is no test to run: ${test.kind}`);
  const programs = PROGRAMS[test.language];
  const has = await Promise.all(programs.map((each) => submission.hasProgram(each)));
  const own = programs.find((_, index) => has[index]);
  const program = own ?? programs[0];
  const ports = plan.published.map(({ outside, service, inside }) => `${outside} ${service} ${inside}`);
  const forward = [
    `${program} ${program === 'node' ? '-e' : '-c'} "$FORWARD" >/tmp/kvctl-forward &`,
    'until [ -s /tmp/kvctl-forward ]; do sleep 0.1; done',
  ];
  const script = [`cd ${DIRECTORY} || exit ${NOT_PREPARED}`, ...(ports.length === 0 ? [] : forward), test.script].join('\n');
  const files = 'kvctl-submission';
  const service = {
    image: own === undefined ? IMAGES[program] : place.image,
    networks: place.networks,
    user: '0',
    entrypoint: ['sh', '-c'],
    // Compose replaces $ in a file, and $$ stands for one.
    command: [script.replaceAll('$', '$$$$')],
    environment: {
      PORTS: ports.join('\n'),
      FORWARD: FORWARD[program].replaceAll('$', '$$$$'),
      PYTHONUNBUFFERED: '1',
      PYTHONDONTWRITEBYTECODE: '1',
      // Older versions of Node.js try only the first address of localhost, which is one of IPv6.
      NODE_OPTIONS: '--dns-result-order=ipv4first',
    },
    volumes: [`${files}:${DIRECTORY}:nocopy`],
  };
  return submission.runProgram({ name: NAME, service, resources: {}, copies: [{ source: root, name: files, isFile: false }] }, TEST_MS);
}
