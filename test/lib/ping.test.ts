import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { delaysOf, recordedDelays } from '../../src/lib/delay-plan.ts';
import { meanOf } from '../../src/lib/distribution.ts';
import { delaysOfPing as delaysOfOutput, type PingDelays } from '../../src/lib/ping.ts';
import { PingReader } from '../../src/lib/ping-reader.ts';
import { fail, ok, type Result } from '../../src/lib/result.ts';
import { damagedText } from '../support/damaged-text.ts';

function readPing(text: string): Result<PingDelays> {
  const reader = new PingReader(31);
  for (const line of text.split('\n')) {
    const mistake = reader.read(line);
    if (mistake !== null) return fail(mistake);
  }
  return delaysOfOutput(reader.output);
}

function delaysOfPing(text: string): Result<string> {
  const read = readPing(text);
  return read.ok ? ok(read.value.delays) : read;
}

const linux = (host: string, times: string) => `PING ${host} (10.0.0.${host.at(-1)}) 56(84) bytes of data.
64 bytes from ${host} (10.0.0.${host.at(-1)}): icmp_seq=1 ttl=64 time=0.41 ms

--- ${host} ping statistics ---
20 packets transmitted, 20 received, 0% packet loss, time 19430ms
rtt min/avg/max/mdev = ${times} ms
`;

test('each host that was pinged is a follower, with the mean that ping saw', () => {
  const read = delaysOfPing(linux('db2', '0.312/0.420/0.655/0.081') + linux('db3', '11.2/12.4/19.9/2.3'));
  expect(read).toMatchObject({ ok: true, value: expect.stringMatching(/^n2=lognormal:0\.4\d*,0\.19\d*,n3=lognormal:12\.\d+,0\.18\d*$/) });
  const means = delaysOf(recordedDelays(read.ok ? read.value : ''), ['n2', 'n3']).map(meanOf);
  expect(means).toEqual([expect.closeTo(0.42, 3), expect.closeTo(12.4, 2)]);
});

test.each([
  ['macOS', 'round-trip min/avg/max/stddev = 14.103/15.250/16.801/0.000 ms', 'n2=15.25'],
  ['BSD', 'round-trip min/avg/max/std-dev = 0.100/0.200/0.300/0.000 ms', 'n2=0.2'],
  ['busybox', 'round-trip min/avg/max = 0.087/0.102/0.117 ms', 'n2=0.102'],
  ['Linux, with its remark', 'rtt min/avg/max/mdev = 3.0/4.0/5.0/0.000 ms, pipe 2', 'n2=4'],
])('the last line of %s is enough', (_, line, delays) => {
  expect(delaysOfPing(line)).toEqual({ ok: true, value: delays });
});

test('a host that did not answer is named, and other text is refused', () => {
  const silent = '--- db4 ping statistics ---\n20 packets transmitted, 0 received, 100% packet loss, time 19450ms\n';
  expect(delaysOfPing(linux('db2', '1/2/3/0') + silent)).toMatchObject({
    ok: false,
    message: expect.stringContaining('no reply from this host: db4'),
  });
  expect(delaysOfPing(silent + linux('db2', '1/2/3/0'))).toMatchObject({
    ok: false,
    message: expect.stringContaining('no reply from this host: db4'),
  });
  expect(delaysOfPing('n2=5')).toMatchObject({ ok: false, message: expect.stringContaining('ping -c 20 HOST') });
});

/** The output of ping programs in several languages, for two hosts whose replies took 0.4, 0.5 and 0.6 ms, and 12, 14 and 16 ms. */
type Reply = readonly [host: string, address: string, times: readonly number[]];
const NEAR: Reply = ['db2', '10.0.0.2', [0.4, 0.5, 0.6]];
const FAR: Reply = ['db3', '10.0.0.3', [12, 14, 16]];

type Printer = (...reply: Reply) => string;

const comma = (ms: number): string => `${ms}`.replace('.', ',');

/** iputils translates the words, and some versions the decimal point. */
const iputils =
  (time: string, end: string, number = (ms: number) => `${ms}`): Printer =>
  (host, address, times) =>
    `PING ${host} (${address}) 56(84) bytes of data.\n${times
      .map((ms, i) => `64 bytes from ${host} (${address}): icmp_seq=${i + 1} ttl=64 ${time}=${number(ms)} ms`)
      .join('\n')}\n\n--- ${host} ${end} ---\n3 packets transmitted, 3 received, 0% packet loss, time 2003ms\n`;

const windows =
  (begin: (host: string) => string, reply: (address: string, ms: string) => string, end: (address: string) => string): Printer =>
  (host, address, times) =>
    `\r\n${begin(`${host} [${address}]`)}\r\n${times.map((ms) => reply(address, `${ms}ms`)).join('\r\n')}\r\n\r\n${end(address)}\r\n`;

const PRINTERS: Readonly<Record<string, Printer>> = {
  'iputils in English': iputils('time', 'ping statistics'),
  'iputils in German, with decimal commas': iputils('Zeit', 'ping-Statistiken', comma),
  'iputils in Chinese': iputils('时间', 'ping 统计'),
  macOS: (host, address, times) =>
    `PING ${host} (${address}): 56 data bytes\n${times.map((ms, i) => `64 bytes from ${address}: icmp_seq=${i} ttl=64 time=${ms} ms`).join('\n')}\n\n` +
    `--- ${host} ping statistics ---\n3 packets transmitted, 3 packets received, 0.0% packet loss\n`,
  fping: (host, _, times) => `${times.map((ms, i) => `${host} : [${i}], 64 bytes, ${ms} ms (${ms} avg, 0% loss)`).join('\n')}\n`,
  'Windows in English': windows(
    (host) => `Pinging ${host} with 32 bytes of data:`,
    (address, ms) => `Reply from ${address}: bytes=32 time=${ms} TTL=64`,
    (address) =>
      `Ping statistics for ${address}:\r\n    Packets: Sent = 3, Received = 3, Lost = 0 (0% loss),\r\nApproximate round trip times in milli-seconds:\r\n    Minimum = 1ms, Maximum = 1ms, Average = 1ms`,
  ),
  'Windows in Russian': windows(
    (host) => `Обмен пакетами с ${host} с 32 байтами данных:`,
    (address, ms) => `Ответ от ${address}: число байт=32 время=${ms.replace('ms', 'мс')} TTL=64`,
    (address) => `Статистика Ping для ${address}:\r\n    Минимальное = 1мсек, Максимальное = 1 мсек, Среднее = 1 мсек`,
  ),
  'Windows, for an address': (_, address, times) =>
    `\r\nPinging ${address} with 32 bytes of data:\r\n${times.map((ms) => `Reply from ${address}: bytes=32 time=${ms}ms TTL=64`).join('\r\n')}\r\n`,
};

const english = iputils('time', 'ping statistics');
const expected = delaysOfPing(english(...NEAR) + english(...FAR));

test.each(Object.entries(PRINTERS))('%s gives the same delays as iputils in English, and names a host without a reply', (name, print) => {
  expect(expected.ok).toBe(true);
  expect(delaysOfPing(print(...NEAR) + print(...FAR))).toEqual(expected);
  const silent = delaysOfPing(print(...NEAR) + print('db3', '10.0.0.3', []));
  // fping names such a host at the end only.
  if (name !== 'fping')
    expect(silent).toMatchObject({ ok: false, message: expect.stringMatching(/^no reply from this host: (db3|10\.0\.0\.3)\. /) });
});

test('fping names a host without a reply at the end', () => {
  const text =
    'db2 : [0], 64 bytes, 0.41 ms (0.41 avg, 0% loss)\ndb3 : [0], timed out (NaN avg, 100% loss)\n\ndb2 : xmt/rcv/%loss = 1/1/0%, min/avg/max = 0.41/0.41/0.41\ndb3 : xmt/rcv/%loss = 1/0/100%\n';
  expect(delaysOfPing(text)).toMatchObject({ ok: false, message: expect.stringContaining('no reply from this host: db3') });
  expect(delaysOfPing(text.replaceAll(/db3.*\n/g, ''))).toEqual({ ok: true, value: 'n2=0.41' });
});

test('a time below 1 ms, as Windows prints it, counts as half of it', () => {
  expect(delaysOfPing('Reply from 10.0.0.2: bytes=32 time<1ms TTL=64')).toEqual({ ok: true, value: 'n2=0.5' });
});

test('the output of several hosts may be mixed, with their summaries in any order, or only the replies', () => {
  const linesOf = ([host, address, times]: Reply) => {
    const rtt = `rtt min/avg/max/mdev = ${times[0]}/${times[1]}/${times[2]}/0.1 ms`;
    return iputils('time', 'ping statistics')(host, address, times).split('\n').with(-1, rtt);
  };
  const [near, far] = [linesOf(NEAR), linesOf(FAR)];
  const replies = (lines: readonly string[]) => lines.slice(0, 4);
  const mixed = replies(near).flatMap((line, i) => [line, far[i]!]);
  const meansOf = (lines: readonly string[]) => {
    const read = delaysOfPing(lines.join('\n'));
    return delaysOf(recordedDelays(read.ok ? read.value : read.message), ['n2', 'n3']).map((delay) => Math.round(10 * meanOf(delay)));
  };
  for (const lines of [
    [...near, ...far],
    mixed,
    [...mixed, ...near.slice(4), ...far.slice(4)],
    [...mixed, ...far.slice(4), ...near.slice(4)],
    near.flatMap((line, i) => [line, far[i]!]),
    mixed.filter((line) => line.startsWith('64 bytes')),
  ])
    expect(meansOf(lines), lines.join('\n')).toEqual([5, 140]);
});

test.each([
  'PING 2001:db8::5(2001:db8::5) 56 data bytes\n64 bytes from 2001:db8::5: icmp_seq=1 ttl=64 time=0.4 ms',
  'PING fd00::2 (fd00::2): 56 data bytes\n64 bytes from fd00::2: seq=0 ttl=64 time=0.4 ms',
  'PING db2(2001:db8::5) 56 data bytes\n64 bytes from db2 (2001:db8::5): icmp_seq=1 ttl=64 time=0.4 ms',
  'Pinging db2 [2001:db8::5] with 32 bytes of data:\nReply from 2001:db8::5: time=0.4ms',
])('an IPv6 address is one host: %j', (text) => {
  expect(delaysOfPing(text)).toEqual({ ok: true, value: 'n2=0.4' });
});

test.each(Object.entries(PRINTERS))('every line of %s is understood', (_, print) => {
  expect(readPing(print(...NEAR) + print(...FAR))).toMatchObject({ value: { warnings: [] } });
});

const LOST = '% of the packets were lost; the delays do not include that';

test.each([
  ['the summary', english(...NEAR).replace('3 packets transmitted, 3 received, 0%', '15 packets transmitted, 3 received, 80%'), 80],
  ['Windows', PRINTERS['Windows in English']!(...NEAR).replace('(0% loss)', '(25% loss)'), 25],
  ['fping', 'db2 : [0], 64 bytes, 0.4 ms (0.4 avg, 0% loss)\ndb2 : [1], timed out (0.4 avg, 50% loss)', 50],
  ['gaps between the replies', [1, 2, 5].map((n) => `64 bytes from 10.0.0.2: icmp_seq=${n} ttl=64 time=1 ms`).join('\n'), 40],
])('loss is taken from %s, and named with its host', (_, text, percent) => {
  expect(readPing(english(...FAR) + text)).toMatchObject({ value: { warnings: [`n3: ${percent} ${LOST}`] } });
});

test('a single slow reply does not decide the delay, and is named', () => {
  const text = `${english('db2', '10.0.0.2', [900, 0.5, 0.4, 0.6])}rtt min/avg/max/mdev = 0.4/225.375/900.0/389.5 ms`;
  const warning = 'n2: 1 of 4 replies took up to 900 ms, more than 5 times the median of 0.500 ms; the delays do not include them';
  expect(readPing(text)).toMatchObject({ value: { warnings: [warning] } });
  expect(delaysOfPing(text)).toEqual(delaysOfPing(english(...NEAR)));
  expect(readPing(text.split('\n').at(-1)!)).toMatchObject({
    value: { warnings: [expect.stringMatching(/^n2: replies took 0.400 ms to 900 ms/)] },
  });
});

test.each(['iputils in English', 'Windows in English'])('a host that occurs twice in %s is one follower with all its replies', (name) => {
  const print = PRINTERS[name]!;
  const text = print('db2', '10.0.0.2', [0.4, 0.5]) + print(...FAR) + print('db2', '10.0.0.2', [0.6]);
  expect(delaysOfPing(text)).toEqual(expected);
  expect(readPing(text)).toMatchObject({ value: { followers: ['n2 = db2 (10.0.0.2, 2 runs of ping merged)', 'n3 = db3 (10.0.0.3)'] } });
});

test.each([
  ['line 1 has 200000 characters, so this is not the output of ping', 'x'.repeat(200_000)],
  ['line 32 begins host 32, but a cluster has at most 31 followers', 'rtt min/avg/max/mdev = 1/2/3/0 ms\n'.repeat(199)],
  [
    'line 1: a host was not found: "ping: db4: Name or service not known". Remove the line, or ping the host again',
    `ping: db4: Name or service not known\n${english(...NEAR)}`,
  ],
])('output is refused: %s', (message, text) => {
  expect(readPing(text)).toEqual({ ok: false, message });
});

test('a heading between dashes is not a host', () => {
  const [near, far] = [linux('db2', '1/2/3/0'), linux('db3', '4/5/6/0')];
  const heading = '--- standby in the other building ---';
  for (const [text, line] of [
    [`${heading}\n${near}${far}`, 1],
    [`${near}${heading}\n\n${far}`, 7],
    [`${near}${far}${heading}`, 13],
  ] as const) {
    expect(delaysOfPing(text)).toEqual(delaysOfPing(near + far));
    expect(readPing(text)).toMatchObject({ value: { warnings: [`ignored 1 line, beginning with line ${line}: "${heading}"`] } });
  }
});

test('a line that is not understood is never dropped without a warning', async () => {
  const lines = english(...NEAR).split('\n');
  await fc.assert(
    fc.property(fc.stringMatching(/^[a-z$][a-z0-9 ]{0,30}[a-z]$/), fc.nat(lines.length), (line, at) => {
      const warnings = [`ignored 1 line, beginning with line ${at + 1}: "${line}"`];
      expect(readPing(lines.toSpliced(at, 0, line).join('\n'))).toMatchObject({ value: { warnings } });
    }),
  );
});

test('damaged or long output ends with finite delays or with a short message', async () => {
  const samples = Object.values(PRINTERS).map((print) => print(...NEAR) + print(...FAR));
  await fc.assert(
    fc.property(fc.oneof(damagedText(samples), damagedText(samples, 900)), (text) => {
      const read = delaysOfPing(text);
      if (read.ok) expect(read.value).toMatch(/^(?:n\d+=(?:lognormal:[\d.e+-]+,)?[\d.e+-]+,?)+$/);
      else expect(read.message.length).toBeLessThan(1_200);
    }),
    { numRuns: 200 },
  );
});

const lastTwoLines = (lossPercent: number, ms: number): string =>
  `20 packets transmitted, ${20 - lossPercent / 5} received, ${lossPercent}% packet loss, time 19430ms\n` +
  (lossPercent === 100 ? '\n' : `rtt min/avg/max/mdev = ${ms}/${ms}/${ms}/0 ms\n`);

test('without the names of the hosts, a loss belongs to the summary below it', () => {
  const read = readPing(lastTwoLines(0, 1) + lastTwoLines(40, 5) + lastTwoLines(0, 9));
  expect(read).toMatchObject({ value: { delays: 'n2=1,n3=5,n4=9', warnings: [expect.stringMatching(/^n3: 40 %/)] } });
});

test('a host without a name and without a reply is refused', () => {
  expect(readPing(lastTwoLines(0, 1) + lastTwoLines(100, 0) + lastTwoLines(0, 9))).toMatchObject({ ok: false });
});

test('an address within a host name is not another host', () => {
  const header = 'PING a (203.0.113.7) 56(84) bytes of data.\n';
  const reply = '64 bytes from 7.113.0.203-static.example.net (203.0.113.7): icmp_seq=1 ttl=64 time=2 ms\n';
  expect(delaysOfPing(header + reply)).toEqual(ok('n2=2'));
});
