/** The fixture of golden/contract, for the stand-in and for the real Docker. A result is stdout, or that the call fails: the words of errors differ between versions. */
import { randomBytes } from 'node:crypto';
import { execa } from 'execa';
import { onTestFinished } from 'vitest';
import { fileCommand } from '../../cli/fixture.ts';
import { homeOfTest } from '../../e2e/home-per-test.ts';
import { command, type Output, text } from '../datadriven/command.ts';
import type { Fixture } from '../datadriven/run.ts';
import { claimPorts } from '../port-claims.ts';
import { PROJECT_LABEL, SERVICE_LABEL } from './engine.ts';

/** @param compose the command of Compose */
export function contractFixture(path: string, compose: readonly string[]): Fixture {
  const home = homeOfTest();
  const project = `kvctl-contract-${randomBytes(4).toString('hex')}`;
  const ours = `label=${PROJECT_LABEL}=${project}`;
  const names: Record<string, string> = { $HOME: home.path, $PROJECT: project, $OURS: ours, $PORT: `${claimPorts(1)}` };
  let file = '';
  const run = async ([program = '', ...words]: readonly string[], input = ''): Promise<Output> => {
    const { exitCode, stdout } = await execa(program, words, { env: { PATH: path }, input, reject: false });
    return exitCode === 0 ? { status: null, text: stdout } : { status: 'fails', text: '' };
  };
  onTestFinished(async () => {
    const kinds = [
      [
        ['ps', '--all'],
        ['rm', '--force'],
      ],
      [
        ['network', 'ls'],
        ['network', 'rm'],
      ],
      [
        ['volume', 'ls'],
        ['volume', 'rm'],
      ],
    ] as const;
    for (const [list, remove] of kinds) {
      const { text: ids } = await run(['docker', ...list, '--quiet', '--filter', ours]);
      if (ids !== '') await run(['docker', ...remove, ...ids.split('\n')]);
    }
  });
  const commands = {
    file: fileCommand(home),
    docker: command({
      rest: 'WORD',
      isRead: ({ rest }) => ['ps', 'logs', 'inspect'].includes(`${rest[0]}`),
      run: async ({ rest }) => {
        const output = await run(['docker', ...rest]);
        if (rest[0] === 'create') names['$CREATED'] = output.text;
        return rest[0] === 'ps' || rest[1] === 'ls' ? { ...output, text: output.text.split('\n').sort().join('\n') } : output;
      },
    }),
    // The body is the Compose file, also of later calls.
    compose: command({
      rest: 'WORD',
      body: 'optional',
      run: ({ rest, body }) => {
        file = body || file;
        return run([...compose, '--project-name', project, '--file', '-', ...rest], file);
      },
    }),
    // Makes `$NAME` the id of the present container of a service.
    name: command({
      args: { name: text, service: text },
      run: async ({ name, service }) => {
        const filters = ['--filter', ours, '--filter', `label=${SERVICE_LABEL}=${service}`];
        names[`$${name}`] = (await run(['docker', 'ps', '--all', '--quiet', '--no-trunc', ...filters])).text;
      },
    }),
  };
  return { commands, names };
}
