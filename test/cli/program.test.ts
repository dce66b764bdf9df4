import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { printText } from '../../src/cli/output/terminal.ts';
import { createProgram } from '../../src/cli/program.ts';
import { shortenHelp, usualUse } from '../../src/cli/short-help.ts';
import { COMMANDS } from '../../src/commands.ts';
import { setInvocation } from '../../src/lib/suggested-command.ts';

afterEach(() => vi.unstubAllEnvs());

/** Returns the help of a command, or of kvctl itself, as a terminal of this width shows it. */
async function helpOf(name: string | null, columns: number, isShort = false): Promise<string> {
  const program = createProgram(COMMANDS);
  const command = program.commands.find((each) => each.name() === name) ?? program;
  if (name !== null) (await COMMANDS[name]!.load()).describe(command);
  if (isShort) shortenHelp(command, COMMANDS[command.name()]?.shortHelp);
  let help = '';
  command.configureOutput({ writeOut: (text) => (help += text), getOutHelpWidth: () => columns }).outputHelp();
  return help;
}

/** GitHub shows a block of this width without scrolling. */
const PAGE_COLUMNS = 100;
const COMMANDS_PAGE = `# Commands

<!-- made from the help of each command by \`npm run test:update\` -->

This page has the text of \`kvctl COMMAND --help\` for every command. [Command line](command-line.md) describes what they have in common.
`;

function wrapped(text: string): string {
  let printed = '';
  printText({ write: (lines: string) => (printed = lines) } as never, text, { width: PAGE_COLUMNS });
  return printed;
}

test('docs/commands.md has the help of every command', async () => {
  const sections = [COMMANDS_PAGE];
  for (const name of [null, ...Object.keys(COMMANDS)]) {
    const help = await helpOf(name, 10_000);
    // Every command has these lines.
    const text = help.replace(/ +-h, --help .*\n|\nEvery command also takes .*\n/g, '').replace(/Options:\n\n/, '');
    sections.push(`## ${name === null ? 'kvctl' : `kvctl ${name}`}\n\n\`\`\`text\n${wrapped(text.trimEnd())}\n\`\`\`\n`);
  }
  await expect(sections.join('\n')).toMatchFileSnapshot('../../docs/commands.md');
});

const SHORT_HELPS = Object.entries(COMMANDS).flatMap(([name, { shortHelp }]) => (shortHelp ? [[name, shortHelp] as const] : []));

test.each(SHORT_HELPS)('-h of %s fits a screen, and shows only options that exist', async (name, [options, ...lines]) => {
  const [short, long] = [await helpOf(name, 80, true), await helpOf(name, 80)];
  expect(short.split('\n').length, short).toBeLessThanOrEqual(24);
  expect(short.match(/(?<=^ {2}--)\S+/gm)).toEqual(options.split(' '));
  for (const option of lines.join(' ').match(/--\w\S*/g) ?? []) expect(long).toContain(`  ${option} `);
});

test('every help page says how to start kvctl, and fits a terminal of 80 columns with its examples', async () => {
  setInvocation({ program: 'npx kvctl', commandNames: Object.keys(COMMANDS) });
  onTestFinished(() => setInvocation());
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const program = createProgram(COMMANDS);
  program.outputHelp();
  for (const command of program.commands) {
    (await COMMANDS[command.name()]!.load()).describe(command);
    command.outputHelp();
  }
  const pages = write.mock.calls.map(([text]) => String(text));
  write.mockRestore();
  for (const verb of ['COMMAND', ...Object.keys(COMMANDS)]) expect(pages.join('')).toContain(`Usage: npx kvctl ${verb} [options]`);
  expect(pages.flatMap((page) => page.split('\n')).filter((line) => line.length > 80)).toEqual([]);
});

test.each(Object.keys(COMMANDS))('the usual use of %s has an example, and fits a screen below an error', async (name) => {
  const command = createProgram(COMMANDS).commands.find((each) => each.name() === name)!;
  (await COMMANDS[name]!.load()).describe(command);
  const lines = usualUse(command, COMMANDS[name]!.shortHelp).split('\n');
  expect(lines.filter((line) => line.startsWith('  -')).length).toBeGreaterThan(Math.min(1, command.options.length));
  expect(lines.at(-1)).toContain(`kvctl ${name}${command.registeredArguments.some(({ required }) => required) ? ' ' : ''}`);
  expect(lines.length).toBeLessThanOrEqual(19);
});
