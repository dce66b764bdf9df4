/** Generates the tables of docs/run-files.md. A field without a description is an error, here or in the type check. */

import type { z } from 'zod';
import { trialSchema } from '../../src/bench/analysis/durability.ts';
import { lagSampleSchema } from '../../src/bench/analysis/followers/lag.ts';
import type { StaleRead } from '../../src/bench/analysis/followers/stale-reads.ts';
import { REQUEST_COLUMNS } from '../../src/bench/report/exports/csv.ts';
import type { WriteTrace } from '../../src/cluster/model/write-trace.ts';
import { sampleSchema } from '../../src/store/client/sample.ts';
import { codeList, table } from './markdown.ts';

type TraceField = Exclude<keyof WriteTrace, 'followers'> | `followers.NODE.${keyof WriteTrace['followers'][string]}`;

// kvctl never reads these two files, so their lines have a type, but no schema that could hold the descriptions.
const TRACE: Readonly<Record<TraceField, string>> = {
  version: "the write's version",
  admittedAtMs: 'when the leader accepted the write, on its own clock; absent for databases',
  acknowledgedMs: 'when the leader acknowledged the write; absent for databases',
  need: 'the write quorum',
  storedMs: 'when the leader had stored the write',
  'followers.NODE.delayMs': 'the simulated delay of the first attempt',
  'followers.NODE.sentMs': 'when the leader sent the write',
  'followers.NODE.ackedMs': 'when the confirmation arrived',
};

const STALE_READ: Readonly<Record<keyof StaleRead, string>> = {
  version: 'the version of the acknowledged write',
  follower: 'the follower whose value, or whose failure, the read returned',
  asked: 'all followers that the read asked; absent with a read quorum of 1',
  afterMs: 'when the read was due',
  sentMs: 'when the read was sent',
  isStale: 'whether the read was stale; null if it failed',
};

export function runFileTables(): { name: string; source: string; table: string[] }[] {
  const thisFile = 'test/docs/run-file-tables.ts';
  return [
    { name: 'samples', source: 'src/store/client/sample.ts', table: schemaTable(sampleSchema.shape) },
    { name: 'requests', source: 'src/bench/report/exports/csv.ts', table: requestTable() },
    { name: 'trace', source: thisFile, table: fieldTable(Object.entries(TRACE)) },
    { name: 'lag', source: 'src/bench/analysis/followers/lag.ts', table: schemaTable(lagSampleSchema.shape) },
    { name: 'stale-reads', source: thisFile, table: fieldTable(Object.entries(STALE_READ)) },
    { name: 'trials', source: 'src/bench/analysis/durability.ts', table: schemaTable(trialSchema.shape) },
  ];
}

function schemaTable(shape: Readonly<Record<string, z.ZodType>>): string[] {
  return fieldTable(Object.entries(shape).map(([name, { description }]) => [name, description]));
}

function requestTable(): string[] {
  const sampleFields = ['row', ...Object.keys(sampleSchema.shape)];
  const differing = REQUEST_COLUMNS.filter(({ column, meaning }) => meaning !== undefined || !sampleFields.includes(column));
  return [
    `The columns are ${codeList(REQUEST_COLUMNS.map(({ column }) => column))}. These differ from the fields of \`samples.ndjson\`:`,
    '',
    ...fieldTable(differing.map(({ column, meaning }) => [column, meaning])),
  ];
}

function fieldTable(fields: readonly (readonly [name: string, meaning: string | undefined])[]): string[] {
  const rows = fields.map(([name, meaning]) => {
    if (meaning === undefined) throw new Error(`the field ${name} has no description`);
    return [`\`${name}\``, meaning];
  });
  return table(['field', 'meaning'], rows);
}
