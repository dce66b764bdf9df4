import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { refuseConditionsInBody } from '../../../src/store/api/misplaced-conditions.ts';
import { Bodies } from '../../../src/store/node/body.ts';
import { decodeUnused } from '../../../src/store/node/unused-body.ts';

const multipart = (name: string, value: string): string => `--b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n--b--`;

const WITH_CONDITION = [
  'a=1&if_version=1.2&b',
  'a=1&If-None-Match',
  'params%5Bif_version%5D=9.9',
  'if%5Fversion=9.9',
  'if_version=false',
  'dry_run=false&dry_run=true',
  'a: 1\r\nX-Dry-Run: true',
  '{"params[if_version]":"9.9"}',
  '{"if_version[]":"9.9"}',
  'if_version[]=9.9',
  'params%5Bif_version%5D%5B0%5D=9.9',
  '{"a":{"dry\\u005frun":true}}',
  `{"dryRun"${' '.repeat(200)}:true}`,
  '[{"if_version":"9.9"}]',
  JSON.stringify('{"if_version":"9.9"}'),
  "{'dry_run': True}",
  '{dry_run:true}',
  '<a><if-version>9.9</if-version></a>',
  multipart('if_version', '9.9'),
  multipart('params[dry_run]', 'true'),
];
const WITHOUT_CONDITION = [
  'last_dry_run=1&dry_runner&last-dry-run=1',
  'reason=cleanup after dry-run',
  'reason=dry-run&note=after+dry-run%3A+ok',
  'dry-run was fine',
  'params%5Bdry_run%5D=False',
  'dry_run[day]=1',
  `{"dry_run":${' '.repeat(200)}false}`,
  '{"last-dry-run":1,"tags":["dry-run"],"note":"dry-run: ok"}',
  '<dry-run>false</dry-run>',
  multipart('dry_run', 'false'),
];

test.each([...WITH_CONDITION, ...WITHOUT_CONDITION])('only a condition is refused in %j, whatever its encoding', (text) => {
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const bytes of [Buffer.from(text), utf16, Buffer.from(utf16).swap16()]) {
    const body = decodeUnused(bytes, undefined, 1_000);
    if (WITH_CONDITION.includes(text)) expect(() => refuseConditionsInBody(body)).toThrow(/^the condition/);
    else expect(() => refuseConditionsInBody(body)).not.toThrow();
  }
});

test('a compressed body that finds no free memory is refused for now, so that its condition is not dropped', async () => {
  const body = gzipSync('{"if_version":"9.9"}');
  const request = new IncomingMessage(new Socket());
  Object.assign(request, { method: 'DELETE', complete: true, headers: { 'content-encoding': 'gzip', 'content-length': `${body.length}` } });
  request.push(body);
  request.push(null);
  await expect(new Bodies(1).unusedText(request, 1_000)).rejects.toMatchObject({ code: 'overloaded' });
});
