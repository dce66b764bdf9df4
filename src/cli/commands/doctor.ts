/** `kvctl doctor`: checks whether this machine can run and measure a cluster. The exit code is 1 if `up` cannot work. */
import type { Command } from 'commander';
import { type DoctorCheck, runDoctorChecks } from '../../cluster/doctor.ts';
import { EXIT } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { examples } from '../options/parsers.ts';
import type { Style } from '../output/terminal.ts';

const STYLES: Readonly<Record<DoctorCheck['verdict'], Style>> = { ok: 'green', warn: 'yellow', fail: 'red' };

export function describe(command: Command): void {
  command.addHelpText('after', examples('kvctl doctor', 'kvctl doctor -o json'));
}

export async function run(context: Context): Promise<number> {
  const { out } = context;
  const added = context.extensions.flatMap(({ doctorChecks }) => doctorChecks ?? []);
  const checks = await out.step('looking at this machine', () => runDoctorChecks(added));
  const lines = checks.flatMap(({ id, verdict, found, advice }) => [
    `${out.paint(STYLES[verdict], verdict.padEnd(4))}  ${id}: ${found}`,
    ...(advice === null ? [] : [`      ${advice}`]),
  ]);
  out.result({ table: () => lines.join('\n'), json: { checks }, rows: checks });
  return checks.some(({ verdict }) => verdict === 'fail') ? EXIT.error : EXIT.ok;
}
