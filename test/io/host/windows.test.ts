import { expect, test } from 'vitest';
import { parseQuorums } from '../../../src/bench/plan/command-plans.ts';
import { parseNetstat, windows } from '../../../src/io/host/windows.ts';
import { parseDelays } from '../../../src/lib/delay-plan.ts';
import { listItems } from '../../../src/lib/text.ts';
import { parseZones } from '../../../src/lib/zones.ts';

test.each([
  ['runs\\first', 'runs\\first'],
  ["C:\\Zoë O'Neil\\x", `"C:\\Zoë O'Neil\\x"`],
  ['a,b', '"a,b"'],
  ['-a.b', '"-a.b"'],
  ['@a', '"@a"'],
  ["it's $5", "'it''s $5'"],
  ['“a’', "'“a’’'"],
  ["a'\rb", `"a'$([char]13)b"`],
  ['$a\n`”', '"`$a$([char]10)```”"'],
])('%j is written as %s for PowerShell', (word, quoted) => {
  expect(windows.quoteForShell(word)).toBe(quoted);
});

test.each([
  ['n5,n6', listItems],
  ['1,3-5', parseQuorums],
  ['0-100,n2=5,n3=50ms', parseDelays],
  ['n1=a,n2=b', parseZones],
])('%s means the same after PowerShell has replaced its commas with spaces', (text, parse) => {
  expect(parse(text.replaceAll(',', ' '))).toEqual(parse(text));
});

test('the owner of a port is read from netstat in any language', () => {
  const text = [
    '  Proto  Lokale Adresse    Remoteadresse     Status       PID',
    '  TCP    0.0.0.0:18000     0.0.0.0:0         ABHÖREN      4',
    '  TCP    127.0.0.1:8000    127.0.0.1:50000   WARTEND      0',
    '  TCP    127.0.0.1:8000    0.0.0.0:0         ABHÖREN      412',
    '  TCP    [::]:8001         [::]:0            IN ASCOLTO   96',
    '  UDP    0.0.0.0:8002      *:*                            8',
  ].join('\r\n');
  expect([8000, 8001, 8002].map((port) => parseNetstat(text, port)?.pid)).toEqual([412, 96, undefined]);
});

test('a variable is set to a literal text for PowerShell', () => {
  expect(windows.exportLine('URL', "http://it's/$a")).toBe("$env:URL = 'http://it''s/$a'");
});
