/** Servers that speak the protocol of a database, and answer as a test tells them. A request without an answer gets an error, and fails the test. */
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import { expect, onTestFinished } from 'vitest';
import { parseJson } from '../../../../src/lib/text.ts';

export type Protocol = 'redis' | 'etcd' | 'mysql';

/** Returns the answer to a request. */
type Ask = (request: string) => string;

/** The answers that a test need not give, by the beginning of their request. */
export const ORDINARY: Readonly<Record<Protocol, Readonly<Record<string, string>>>> = {
  redis: {
    PING: 'PONG',
    'CLIENT SET': 'OK',
    'SET ': 'OK',
    'GET ': '"a"',
    'UNLINK ': '1',
    'EXISTS ': '0',
    'PUBSUB NUMSUB': '["__sentinel__:hello",0]',
    'CONFIG GET save': '["save","3600 1"]',
  },
  etcd: { 'kv/put': '{}', 'kv/range': '{}', 'lease/revoke': '{}', '/metrics': '' },
  mysql: {
    'do 0': '[]',
    'show replica status': '[]',
    'show replicas': '[]',
    'show tables from': '[]',
    'show slave status': '[]',
    "show global variables like 'rpl_semi_sync%'": '[]',
    "show global status like 'rpl_semi_sync%'": '[]',
    'show binary log status': '[{"File":"binlog.000001","Position":158,"Binlog_Do_DB":"","Binlog_Ignore_DB":""}]',
    'select table_name': '[]',
    'select distinct user': '[{"user":"root","command":"Binlog Dump"}]',
    'set wait_timeout': '[]',
    'do get_lock': '[]',
    'drop table if exists': '[]',
  },
};
const UNKNOWN: Readonly<Record<Protocol, string>> = { redis: '-ERR not scripted', etcd: '501 not scripted', mysql: '1235' };

/** An answer is JSON, or the fields of INFO, or an error with its minus. */
function redis(ask: Ask): Server {
  const encode = (value: unknown): string => {
    if (Array.isArray(value)) return `*${value.length}\r\n${value.map(encode).join('')}`;
    if (typeof value !== 'string') return `:${value}\r\n`;
    const lines = value.replaceAll(' ', '\r\n');
    return value.startsWith('-') ? `${value}\r\n` : `$${lines.length}\r\n${lines}\r\n`;
  };
  return createServer((socket) =>
    socket.on('data', (data) => {
      for (const command of `${data}`.split(/^\*\d+\r\n/m).slice(1)) {
        const answer = ask(command.replace(/\$\d+\r\n(.*)\r\n/g, '$1 ').trim());
        if (answer === 'close') socket.destroy();
        else socket.write(encode(parseJson(answer) ?? answer));
      }
    }),
  );
}

/** An answer is the body, after the status unless that is 200. */
function etcd(ask: Ask): Server {
  return createHttpServer(async (request, response) => {
    const decoded = (await textOf(request)).replace(/(?<="(?:key|value|range_end)":")[^"]*/g, atob);
    const words = [request.url?.replace('/v3/', ''), decoded, request.headers.authorization];
    const [, status = 200, body = ''] = /^(\d{3})? ?(.*)/s.exec(ask(words.join(' ').trim())) ?? [];
    if (body === 'close') request.socket.destroy();
    else response.writeHead(Number(status)).end(body);
  });
}

/** An answer is the number of an error, or rows as JSON, or `name=value` for those of `show`. Source: "MySQL Client/Server Protocol". */
function mysql(ask: Ask): Server {
  const cell = (value: unknown) => String.fromCharCode(`${value}`.length) + value;
  const [ok, eof] = ['\0\0\0\x02\0\0\0', '\xfe\0\0\x02\0'];
  const packetsOf = (answer: string): string[] => {
    if (/^\d+$/.test(answer)) return [`\xff${String.fromCharCode(Number(answer) % 256, Number(answer) >> 8)}#HY000error ${answer}`];
    const variables = answer.split(' ').map((pair) => ({ Variable_name: pair.split('=')[0], Value: pair.split('=')[1] }));
    const rows = (parseJson(answer) ?? variables) as Record<string, unknown>[];
    const columns = Object.entries(rows[0] ?? { none: '' }).map(([name, value]) => {
      const type = typeof value === 'number' ? '\x08' : '\xfd';
      return `${['def', '', '', '', name, ''].map(cell).join('')}\x0c\x2d\0\0\0\0\0${type}\0\0\0\0\0`;
    });
    return [String.fromCharCode(columns.length), ...columns, eof, ...rows.map((row) => Object.values(row).map(cell).join('')), eof];
  };
  return createServer((socket) => {
    const send = (first: number, packets: readonly string[]) => {
      const framed = packets.map((packet, index) => String.fromCharCode(packet.length, 0, 0, first + index) + packet);
      socket.write(framed.join(''), 'latin1');
    };
    send(0, [`\x0a8\0\x01\0\0\0scramble\0\x09\x82\x2d\x02\0${'\0'.repeat(13)}more-of-that\0`]);
    socket.on('data', (data: Buffer) => {
      const [isLogin, isQuery] = [data[3] === 1, data[4] === 3];
      if (isLogin) send(2, [ok]);
      else if (isQuery) send(1, packetsOf(ask(`${data.subarray(5)}`.trim())));
    });
  });
}

export class Scripted {
  port = 0;
  /** The requests since `forget`. */
  readonly heard = new Set<string>();
  /** The requests that had no answer. */
  readonly unknown: string[] = [];
  /** The newest answer to a request counts. */
  answers: { readonly beginning: string; readonly answer: string; readonly isLasting: boolean }[] = [];

  forget(): void {
    this.heard.clear();
    this.answers = this.answers.filter(({ isLasting }) => isLasting);
  }

  static async start(protocol: Protocol): Promise<Scripted> {
    const scripted = new Scripted();
    const server = { redis, etcd, mysql }[protocol]((request) => {
      scripted.heard.add(request);
      const [, ordinary] = Object.entries(ORDINARY[protocol]).find(([beginning]) => request.startsWith(beginning)) ?? [];
      const answer = scripted.answers.findLast(({ beginning }) => request.startsWith(beginning))?.answer ?? ordinary;
      if (answer === undefined) scripted.unknown.push(request);
      return answer ?? UNKNOWN[protocol];
    });
    const sockets: Socket[] = [];
    server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
    onTestFinished(() => {
      server.close();
      for (const socket of sockets) socket.destroy();
      expect([...new Set(scripted.unknown)], 'requests without a scripted answer').toEqual([]);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    scripted.port = (server.address() as AddressInfo).port;
    return scripted;
  }
}
