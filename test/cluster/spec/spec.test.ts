/** Options of a cluster, as a play. The result has the values of the spec, or with `then` how the options of a second `up` differ. */
import { test } from 'vitest';
import { parse } from 'yaml';
import { differences, graceSeconds, parseSpec } from '../../../src/cluster/spec/spec.ts';
import type { KvctlError } from '../../../src/lib/errors.ts';
import { expectPlay } from '../../support/play.ts';

async function resultOf(input: string): Promise<string> {
  const [first = '', second] = input.split(' then ');
  const spec = parseSpec(parse(first));
  if (second !== undefined) return differences(spec, spec.port ?? 8006, parseSpec(parse(second))).join('; ') || 'the same';
  return `${JSON.stringify(Object.values(spec)).replaceAll('"', '')}, ends within ${graceSeconds(spec.settings)} s`;
}

test('spec.txt', async () => {
  await expectPlay('test/cluster/plays/spec.txt', (input) =>
    resultOf(input).catch(({ code, message }: KvctlError) => `${code}: ${message}`),
  );
});
