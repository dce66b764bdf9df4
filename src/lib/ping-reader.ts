/**
 * Reads the output of `ping` and `fping` line by line, and collects the replies and the loss of each host.
 *
 * Many versions of ping translate their summary, or print none. Nearly all print a line for each reply, in which the number and
 * its unit are not translated. Hosts are counted by the lines that begin or end their output, so a host without a reply is found in
 * every language.
 *
 * Invariant: the time for a line is bounded, because its length and the number of hosts are.
 */
import { jsonStart } from './text.ts';

const NUMBER = String.raw`\d{1,9}(?:[.,]\d{1,9})?`;
/** `time=0.412 ms`, `Zeit=12ms`, `temps<1ms`, `time=0,412 ms`. Russian Windows translates the unit. */
const REPLY = new RegExp(String.raw`([=<]) {0,4}(${NUMBER}) ?(?:ms|мс|毫秒)(?!\p{L})`, 'giu');
const SEQUENCE = /[_ ](?:seq|req)=(\d{1,9})/;
/** `rtt min/avg/max/mdev = 0.3/0.4/0.6/0.1 ms`; busybox gives no deviation. */
const SUMMARY = new RegExp(`= ?(${NUMBER})/(${NUMBER})/(${NUMBER})(?:/(${NUMBER}))?(?: ?ms|$|,)`);
/** `80% packet loss` and `(25% loss)`, but not the zone of `fe80::1%eth0`. */
const LOSS = new RegExp(String.raw`(?<![\d.])(${NUMBER}) ?%(?!\w)`);
/** `--- db3 ping statistics ---`, in any language. */
const FOOTER = /^-{3,} (\S+) .*---$/;
/** `PING db3 (10.0.0.3) 56(84) bytes of data.`, `PING db3: 56 data bytes`. */
const HEADER = /^PING ([^\s(]+?):?(?=[\s(])/;
/** `Pinging db3 [10.0.0.3] with 32 bytes of data:`, in any language: an address, the number of bytes, and a colon. */
const WINDOWS_HEADER =
  /(?:(?<!\S)([^\s[]{1,255}) \[[\da-f.:%]{2,60}\]|\b(\d{1,3}(?:\.\d{1,3}){3}|[\da-f]{0,4}:[\da-f:]{2,40})\b).{0,80}?\s\d{1,5}\s/i;
/** `db3 : [0], 64 bytes, 0.41 ms (0.41 avg, 0% loss)`, and at the end `db3 : xmt/rcv/%loss = 20/20/0%, min/avg/max = 0.3/0.4/0.6`. */
const FPING = /^(\S+) +: (?:\[\d+\], (?:\d+ bytes, (\d+(?:\.\d+)?) ms)?|xmt\/rcv\/%loss)/;
/** An IPv4 address, or the characters of an IPv6 one with the colon that may follow it. */
const ADDRESS = /(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?![\d.])|(?<![\w:])(?=[\da-f]{0,4}:[\da-f]{0,4}:)[\da-f:]{2,46}(?!\w)/i;
const ADDRESS_IN_BRACKETS = /[([]([\da-f.:]{2,46})[%)\]]/i;
const UNKNOWN_HOST = /unknown host|not known|cannot resolve|could not find host|bad address|name resolution/i;

const MAX_LINE_CHARACTERS = 1_000;

export interface PingSummary {
  readonly min: number;
  readonly mean: number;
  readonly max: number;
  readonly deviation: number;
}

/** One invocation of ping. Times are in ms. */
export interface PingRun {
  readonly times: number[];
  readonly sequenceNumbers: Set<number>;
  summary: PingSummary | null;
  /** As ping reports it. */
  lossPercent: number | null;
  hasEnded: boolean;
}

export interface PingedHost {
  name: string | null;
  address: string | null;
  /** Never empty. */
  readonly runs: PingRun[];
}

export interface PingOutput {
  /** In the order of their first lines. */
  readonly hosts: readonly PingedHost[];
  /** The number of lines that could not be parsed, and the line number and text of the first; null if there are none. */
  readonly ignored: { readonly count: number; readonly line: number; readonly text: string } | null;
  /** The highest loss that could not be attributed, because the summaries of several hosts are mixed; 0 if there is none. */
  readonly unattributedLossPercent: number;
}

export class PingReader {
  readonly #maxHosts: number;
  readonly #hosts: PingedHost[] = [];
  /** The host that began or ended last. */
  #current: PingedHost | null = null;
  /** A line like a footer that names no open host. It is one only if statistics follow, and otherwise a heading that a person wrote. */
  #possibleFooter: { readonly name: string; readonly line: number; readonly text: string } | null = null;
  #lineNumber = 0;
  #ignored: PingOutput['ignored'] = null;
  #unattributedLossPercent = 0;

  constructor(maxHosts: number) {
    this.#maxHosts = maxHosts;
  }

  get output(): PingOutput {
    const ignored = this.#possibleFooter === null ? this.#ignored : this.#ignoredWith(this.#possibleFooter);
    return { hosts: this.#hosts, ignored, unattributedLossPercent: this.#unattributedLossPercent };
  }

  /** Takes the next line. Returns an error message, or null. */
  read(text: string): string | null {
    this.#lineNumber += 1;
    const line = text.trim();
    if (line.length > MAX_LINE_CHARACTERS)
      return `line ${this.#lineNumber} has ${line.length} characters, so this is not the output of ping`;
    if (UNKNOWN_HOST.test(line))
      return `line ${this.#lineNumber}: a host was not found: ${jsonStart(line)}. Remove the line, or ping the host again`;
    if (line === '') return null;
    this.#settlePossibleFooter(line);
    const isParsed = this.#readFping(line) || this.#readHeaderOrFooter(line) || this.#readReply(line) || this.#readStatistics(line);
    if (!isParsed) this.#ignored = this.#ignoredWith({ line: this.#lineNumber, text: line });
    if (this.#hosts.length <= this.#maxHosts) return null;
    return `line ${this.#lineNumber} begins host ${this.#hosts.length}, but a cluster has at most ${this.#maxHosts} followers`;
  }

  #ignoredWith({ line, text }: { readonly line: number; readonly text: string }): PingOutput['ignored'] {
    const first = this.#ignored ?? { line, text, count: 0 };
    return { ...first, count: first.count + 1 };
  }

  #settlePossibleFooter(nextLine: string): void {
    const footer = this.#possibleFooter;
    if (footer === null) return;
    this.#possibleFooter = null;
    // If no host is open, the header and the replies were cut off, so the host is first seen here.
    const isFooter = !FPING.test(nextLine) && (lossIn(nextLine) ?? summaryIn(nextLine)) !== null;
    if (isFooter) this.#endRun(this.#openHosts().at(-1) ?? this.#beginRun(footer.name, null), footer.name);
    else this.#ignored = this.#ignoredWith(footer);
  }

  #endRun(host: PingedHost, name: string): void {
    this.#current = host;
    host.name ??= name;
    lastRun(host).hasEnded = true;
  }

  // Each of the next four methods returns true if the line is of its kind.
  #readFping(line: string): boolean {
    const [, name, time] = FPING.exec(line) ?? [];
    if (name === undefined) return false;
    const run = lastRun(this.#hosts.find((host) => host.name === name) ?? this.#beginRun(name, null));
    if (time === undefined) run.summary ??= summaryIn(line);
    else run.times.push(Number(time));
    run.lossPercent = lossIn(line.slice(name.length)) ?? run.lossPercent;
    return true;
  }

  /** Reads a line that begins or ends the output for a host. */
  #readHeaderOrFooter(line: string): boolean {
    const [, windowsName, address] = (/[:：]$/.test(line) ? WINDOWS_HEADER.exec(line) : null) ?? [];
    const name = HEADER.exec(line)?.[1] ?? windowsName ?? address;
    if (name !== undefined) {
      this.#beginRun(name, addressIn(line));
      return true;
    }
    const ended = FOOTER.exec(line)?.[1];
    if (ended === undefined) return false;
    const host = this.#openHosts().find((open) => open.name === ended || open.address === ended);
    if (host === undefined) this.#possibleFooter = { name: ended, line: this.#lineNumber, text: line };
    else this.#endRun(host, ended);
    return true;
  }

  #readReply(line: string): boolean {
    const [reply, another] = line.matchAll(REPLY);
    // A line with several times is the summary of Windows.
    if (reply === undefined || another !== undefined) return false;
    const [, sign, text = ''] = reply;
    const run = lastRun(this.#findOrAddSender(addressIn(line)));
    // Windows prints `<1ms`, which counts as the middle of the range, 0.5 ms.
    run.times.push(sign === '<' ? parseDecimal(text) / 2 : parseDecimal(text));
    const sequenceNumber = SEQUENCE.exec(line)?.[1];
    if (sequenceNumber !== undefined) run.sequenceNumbers.add(Number(sequenceNumber));
    return true;
  }

  /** Reads a summary or loss line. It does not name its host, so it is attributed only if at most one finished host still lacks it. */
  #readStatistics(line: string): boolean {
    const summary = summaryIn(line);
    const loss = lossIn(line);
    const ended = this.#hosts.map(lastRun).filter(({ hasEnded }) => hasEnded);
    const current = this.#current === null ? null : lastRun(this.#current);
    if (summary !== null) {
      const candidates = ended.filter((run) => run.summary === null && run.times.length > 0);
      if (candidates.length > 1) return true;
      const run = candidates[0] ?? (current?.summary === null ? current : lastRun(this.#beginRun(null, null)));
      run.summary = summary;
      run.hasEnded = true;
    } else if (loss !== null) {
      const candidates = ended.filter(({ lossPercent }) => lossPercent === null);
      if (candidates.length === 0 && (current === null || current.hasEnded)) this.#beginWithLoss(loss);
      else if (candidates.length <= 1 && current?.lossPercent === null) current.lossPercent = loss;
      else this.#unattributedLossPercent = Math.max(this.#unattributedLossPercent, loss);
    }
    // Windows has headings, and lines with three counts or times.
    return summary !== null || loss !== null || /[:：]$/.test(line) || line.split(' = ').length === 4;
  }

  /** The output of `ping HOST | tail -2` begins with the loss, and has a summary only if the host replied. */
  #beginWithLoss(lossPercent: number): void {
    const run = lastRun(this.#beginRun(null, null));
    run.lossPercent = lossPercent;
    run.hasEnded = true;
  }

  /** Returns the host that a reply belongs to, and adds it if it is new. The output for several hosts may be interleaved. */
  #findOrAddSender(address: string | null): PingedHost {
    const open = this.#openHosts();
    const sender =
      address === null ? open.at(-1) : (open.find((host) => host.address === address) ?? open.find((host) => host.address === null));
    if (sender === undefined) return this.#beginRun(null, address);
    sender.address ??= address;
    return sender;
  }

  #openHosts(): PingedHost[] {
    return this.#hosts.filter((host) => !lastRun(host).hasEnded);
  }

  /** Begins a run, for the known host if there is one with this address. */
  #beginRun(name: string | null, address: string | null): PingedHost {
    const known = this.#hosts.find((host) =>
      address !== null && host.address !== null ? host.address === address : name !== null && host.name === name,
    );
    const host = known ?? { name, address, runs: [] };
    if (known === undefined) this.#hosts.push(host);
    host.runs.push({ times: [], sequenceNumbers: new Set(), summary: null, lossPercent: null, hasEnded: false });
    this.#current = host;
    return host;
  }
}

function lastRun({ runs }: PingedHost): PingRun {
  return runs.at(-1) as PingRun;
}

function addressIn(line: string): string | null {
  // A host name can contain something like an address: `7.113.0.203-static.example.net (203.0.113.7)`.
  const afterName = ADDRESS_IN_BRACKETS.exec(line)?.[1] ?? '';
  // Remove the colon that follows an IPv6 address, unless the address itself ends with `::`.
  return (ADDRESS.exec(afterName) ?? ADDRESS.exec(line))?.[0].replace(/(?<!:):$/, '') ?? null;
}

function summaryIn(line: string): PingSummary | null {
  const [, min, mean = '', max = '', deviation = '0'] = SUMMARY.exec(line) ?? [];
  return min === undefined
    ? null
    : { min: parseDecimal(min), mean: parseDecimal(mean), max: parseDecimal(max), deviation: parseDecimal(deviation) };
}

function lossIn(line: string): number | null {
  const percent = LOSS.exec(line)?.[1];
  return percent === undefined ? null : parseDecimal(percent);
}

function parseDecimal(text: string): number {
  return Number(text.replace(',', '.'));
}
