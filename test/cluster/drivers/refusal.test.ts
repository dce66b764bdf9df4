/** The end of a stopped node's log says whether damaged data kept it from starting. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type NodeFailure, startFailureInLog } from '../../../src/cluster/drivers/log-files.ts';

function refusalOf(...lines: readonly string[]): NodeFailure | null {
  const log = join(mkdtempSync(join(tmpdir(), 'refusal-')), 'n2.log');
  writeFileSync(log, `${lines.join('\n')}\n`);
  return startFailureInLog({ id: 'n2', log });
}

const damage = { finding: 'the data of n2 are damaged: a row was changed (data.sqlite)', is_acceptable: true };
const report = JSON.stringify({ level: 60, damage });

test('the report of a node counts, whatever the words of its message', () => {
  expect(refusalOf(report, 'kvctl node: other words')).toEqual({ message: 'other words', damage });
});

test('the report of an earlier start does not count', () => {
  expect(refusalOf(report, 'kvctl node: other words', 'kvctl node: a full disk')).toEqual({ message: 'a full disk', damage: null });
});
