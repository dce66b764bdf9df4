/**
 * Plays a golden script on a core cluster. Lines that begin with `> ` are commands, followed by their expected output, which is indented.
 * All other lines are kept as they are. test/store/core/testdata/README.md explains the commands.
 */

import type { CoreNode, VirtualMessage } from '../../src/cluster/simulation/stepped-cluster.ts';
import { assert } from '../../src/lib/assert.ts';
import { parseDelays } from '../../src/lib/delay-plan.ts';
import { parseDistribution } from '../../src/lib/distribution.ts';
import type { LeaderLimits } from '../../src/store/core/leader.ts';
import type { Input } from '../../src/store/core/message.ts';
import type { LinkChange } from '../../src/store/core/network.ts';
import type { HardState, KvRecord, Position } from '../../src/store/core/record.ts';
import { formatVersion, parseVersion, ZERO } from '../../src/store/core/version.ts';
import { CoreLines, mergeStatus } from './core-lines.ts';
import { formatEffect, formatNode, formatRecords } from './core-text.ts';
import { ScriptCluster } from './script-cluster.ts';

/** Returns the script's text, with every expected output replaced by the actual one. */
export function playScript(text: string): string {
  const player = new Player();
  const lines: string[] = [];
  for (const line of text.split('\n')) {
    // This is the output of an earlier run.
    if (line.startsWith('  ')) continue;
    lines.push(line);
    if (line.startsWith('> ')) lines.push(...player.play(line.slice(2)).map((each) => `  ${each}`));
  }
  return lines.join('\n');
}

type Arguments = { readonly words: readonly string[]; readonly named: ReadonlyMap<string, string> };

/** How long a message takes while time passes. */
const PASS_MS = 10;

class Player {
  #cluster: ScriptCluster | null = null;
  #lines = new CoreLines();
  #ids = 0;
  /** Copies of data directories, by node. */
  readonly #copies = new Map<string, { records: readonly KvRecord[]; position: Position; hard: HardState | null }>();

  /** Runs the commands of a line, which are separated by `;`. Requests that follow each other arrive together, before the node's turn. */
  play(line: string): string[] {
    this.#lines = new CoreLines();
    let inputs: Input[] = [];
    let at = '1';
    const arrive = () => {
      if (inputs.length > 0) this.#on.drive(this.#node(at), ...inputs);
      inputs = [];
    };
    for (const command of line.replace(/ briefly$/, '').split('; ')) {
      const [verb = '', ...rest] = command.split(' ');
      const named = new Map(rest.filter((word) => word.includes('=')).map((word) => word.split(/=(.*)/s, 2) as [string, string]));
      const args = { words: rest.filter((word) => !word.includes('=')), named };
      const input = this.#inputOf(verb, args);
      if (input === null) {
        arrive();
        this.#act(verb, args);
      } else {
        inputs.push(input);
        at = named.get('at') ?? at;
      }
    }
    arrive();
    return this.#lines.toStrings(line.endsWith(' briefly'));
  }

  get #on(): ScriptCluster {
    assert(this.#cluster !== null, 'a script begins with `cluster`');
    return this.#cluster;
  }

  /** Returns the request of a client to n1, or to the node that `at` names. */
  #inputOf(verb: string, { words, named }: Arguments): Input | null {
    const [key = ''] = words;
    switch (verb) {
      case 'put':
      case 'del': {
        const value = verb === 'del' ? null : (words[1] ?? '');
        const [need, timeoutMs] = ['need', 'timeout'].map((name) => (named.has(name) ? Number(named.get(name)) : null));
        const expected = named.get('if');
        const ifVersion = expected === undefined ? null : expected === 'none' ? ZERO : parseVersion(expected);
        return { t: 'put', id: ++this.#ids, key, value, quorum: need ?? null, timeoutMs: timeoutMs ?? null, ifVersion, timestampMs: 0 };
      }
      case 'read':
        return { t: 'read', id: ++this.#ids, key, isLinearizable: words[1] === 'linearizable' };
      case 'leave':
        return { t: 'left', id: Number(key) };
      case 'drain':
        return { t: 'drain' };
      case 'stop':
        return { t: 'stop', message: 'n1 shuts down' };
      case 'quorum':
        return { t: 'setQuorum', id: ++this.#ids, quorum: Number(key), isForced: words[1] === 'force' };
      case 'promote': {
        const [isDryRun, isForced, gathers] = [words.includes('dry'), words.includes('force'), !words.includes('alone')];
        const quorum = named.has('quorum') ? Number(named.get('quorum')) : null;
        return { t: 'promote', id: ++this.#ids, isDryRun, isForced, gathers, quorum, timeoutMs: Number(named.get('timeout') ?? 10_000) };
      }
      default:
        return null;
    }
  }

  #act(verb: string, { words, named }: Arguments): void {
    const [first = '', second = ''] = words;
    switch (verb) {
      case 'cluster':
        return this.#begin(named);
      case 'given':
        return this.#give(named);
      case 'deliver':
        return first === 'all' ? this.#on.settle() : this.#deliver(first, second);
      case 'drop':
        return this.#each(words, (message) => this.#on.drop(message));
      case 'timeout':
        return this.#each(words, (message) => this.#on.timeOut(message));
      case 'duplicate':
        return this.#each(words, (message) => this.#on.duplicate(message));
      case 'vote':
        return this.#vote(first, second, words[2] ?? '');
      case 'stored':
        for (const node of this.#nodes(first)) this.#on.completeCommit(node);
        return;
      case 'diskfails':
        return this.#on.diskFails(this.#node(first), 'no space left on device');
      case 'tick':
        return this.#on.advanceTo(this.#on.now + Number(first));
      case 'pass':
        for (const end = this.#on.now + Number(first); this.#on.now < end; ) {
          this.#on.advanceTo(Math.min(end, this.#on.now + PASS_MS));
          this.#on.settle();
        }
        return;
      case 'crash':
        for (const node of this.#nodes(first)) second === 'stored' ? this.#on.crashStored(node) : this.#on.crash(node);
        return;
      case 'start':
      case 'restart':
        for (const node of this.#nodes(first)) {
          if (verb === 'restart') this.#on.crash(node);
          this.#start(node, second === 'alone', named.get('quorum'));
        }
        return;
      case 'pause':
        return this.#on.pause(this.#node(first));
      case 'wipe':
        for (const node of this.#nodes(first)) this.#on.wipe(node);
        return;
      case 'forget':
        for (const node of this.#nodes(first)) node.hard = null;
        return;
      case 'copy':
        return this.#copy(this.#node(first));
      case 'truncate':
        return this.#truncate(this.#node(first), words.includes('unmarked'));
      case 'restore':
        return this.#restore(this.#node(first));
      case 'partition':
      case 'heal':
        return this.#partition(first, second, verb === 'partition');
      case 'cut':
        return this.#cut(first);
      case 'freeze':
        return this.#on.drive(this.#node('1'), { t: 'freeze', order: first === '' ? 'freeze' : { afterWrites: Number(first) } });
      case 'thaw':
        return this.#on.drive(this.#node('1'), { t: 'freeze', order: 'thaw' });
      case 'loss':
        return this.#change(this.#node('1'), { nodes: new Map([[`n${first}`, { loss: Number(second) }]]) });
      case 'delay': {
        const delay = parseDistribution(second);
        assert(delay.ok, 'the delay is one');
        return this.#change(this.#node('1'), { nodes: new Map([[`n${first}`, { delay: delay.value }]]) });
      }
      case 'status': {
        const nodes = first === '' ? this.#on.nodes : words.map((word) => this.#node(word));
        for (const line of mergeStatus(nodes.map(formatNode))) this.#lines.append(line);
        return;
      }
      case 'show': {
        const { id, store, replica } = this.#node(second);
        const record = store.get(first);
        const certainty = record !== null && replica.isCommitted(record.version) ? 'committed' : 'perhaps not committed';
        this.#lines.append(`${id} shows ${record === null ? 'nothing' : `${formatRecords([record])}, ${certainty}`}`);
        return;
      }
      case 'trace':
        return this.#trace();
      default:
        throw new Error(`a script knows no command ${JSON.stringify(verb)}`);
    }
  }

  #begin(named: ReadonlyMap<string, string>): void {
    const delays = parseDelays(named.get('delay') ?? '0');
    assert(delays.ok, 'the delay is one');
    const number = (name: string, otherwise: number) => Number(named.get(name) ?? otherwise);
    const limits: Partial<Record<keyof LeaderLimits, number>> = {};
    for (const [word, limit] of [
      ['page', 'pageRows'],
      ['batch', 'batchMax'],
      ['queue', 'queueRecords'],
      ['window', 'window'],
      ['waiting', 'waitingWrites'],
    ] as const) {
      if (named.has(word)) limits[limit] = number(word, 0);
    }
    const followers = number('followers', 3);
    this.#cluster = new ScriptCluster({
      followers,
      quorum: number('quorum', Math.min(3, followers)),
      delays: delays.value,
      seed: number('seed', 1),
      failoverMs: number('failover', 0),
      isVolatile: named.get('store') === 'memory',
      isDiskManual: named.get('disk') === 'manual',
      limits,
    });
    if (named.get('birth') !== 'manual') {
      for (const node of this.#on.nodes) this.#on.drive(node);
      this.#on.settle();
    }
    this.#on.watchers.push((node, effect, message) => {
      const line = formatEffect(node, effect, message);
      if (line !== null) this.#lines.add(node.id, line);
    });
    if (named.get('birth') === 'manual') for (const node of this.#on.nodes) this.#on.drive(node);
  }

  /** Starts the node, with an environment that names no other node, or with another quorum. */
  #start(node: CoreNode, isAlone: boolean, quorum: string | undefined): void {
    const { members, options } = this.#on;
    const named = isAlone ? members.filter(({ id }) => id === node.id) : members;
    this.#on.start(node, { quorum: quorum === undefined ? options.quorum : Number(quorum), members: named });
  }

  #copy({ id, store, hard }: CoreNode): void {
    this.#copies.set(id, { records: [...store.dump({ tombstones: true }).rows()], position: store.position(), hard });
  }

  #restore(node: CoreNode): void {
    const copy = this.#copies.get(node.id);
    assert(copy !== undefined, `the data of ${node.id} were copied`);
    this.#on.wipe(node);
    const { hard, ...data } = copy;
    node.store.apply(data);
    node.hard = hard;
  }

  /** The node loses the commits since its copy, and keeps its hard state. */
  #truncate(node: CoreNode, isMarkLost: boolean): void {
    const { hard, store } = node;
    this.#restore(node);
    node.hard = hard;
    node.markedChanges = isMarkLost ? 0 : store.position().changes;
  }

  #partition(here: string, there: string, isPartitioned: boolean): void {
    for (const a of this.#nodes(here))
      for (const b of this.#nodes(there)) {
        this.#change(a, { nodes: new Map([[b.id, { cut: isPartitioned ? 'both' : null }]]) });
        this.#change(b, { nodes: new Map([[a.id, { cut: isPartitioned ? 'both' : null }]]) });
      }
  }

  /** Cuts one way, like `2->1`, and leaves the way back open. */
  #cut(way: string): void {
    const [from = '', to = ''] = way.split('->');
    this.#change(this.#node(from), { nodes: new Map([[`n${to}`, { cut: 'out' }]]) });
    this.#change(this.#node(to), { nodes: new Map([[`n${from}`, { cut: 'in' }]]) });
  }

  /** Lets a candidate ask for a promise when it would not do so by itself. */
  #vote(from: string, to: string, epoch: string): void {
    const { lineage, members } = this.#node(to).hard ?? { lineage: '', members: [] };
    const vote = {
      t: 'vote',
      from: `n${from}`,
      lineage,
      epoch: Number(epoch),
      incarnation: null,
      start: null,
      members,
      peers: new Map(),
      isBootstrap: false,
    } as const;
    this.#on.deliver(this.#on.send(this.#node(from), this.#node(to), vote));
  }

  #change(node: CoreNode, change: LinkChange): void {
    this.#on.drive(node, { t: 'setNetwork', change });
  }

  /** Lets n1 write the keys, and every node store them, without a word in the script. */
  #give(rows: ReadonlyMap<string, string>): void {
    const before = this.#lines;
    this.#lines = new CoreLines();
    const puts = [...rows].flatMap(([key, value]) => this.#inputOf('put', { words: [key, value], named: new Map() }) ?? []);
    this.#on.drive(this.#node('1'), ...puts);
    this.#on.settle();
    this.#lines = before;
  }

  /** `1->2->1` also delivers the oldest message on the way back. */
  #deliver(way: string, which: string): void {
    const [from = '', to = '', ...back] = way.split('->');
    this.#each([`${from}->${to}`, which], (message) => this.#on.deliver(message));
    if (back.length > 0) this.#each([`${to}->${from}`], (message) => this.#on.deliver(message));
  }

  /** `1->2` selects the oldest message from node 1 to node 2, `1->2 last` the newest, `1->2 all` all of them, and `1->2,3` the oldest to each. */
  #each([way = '', which]: readonly string[], act: (message: VirtualMessage) => void): void {
    const [senders = [], receivers = []] = way.split('->').map((numbers) => this.#nodes(numbers));
    for (const [sender, receiver] of senders.flatMap((from) => receivers.map((to) => [from, to] as const))) {
      const found = this.#on.pool.filter(({ from, to }) => from === sender.id && to === receiver.id);
      assert(found.length > 0, `there is a message ${way}`);
      for (const message of which === 'all' ? found : which === 'last' ? found.slice(-1) : found.slice(0, 1)) act(message);
    }
  }

  #node(number: string): CoreNode {
    return this.#on.node(`n${number}`);
  }

  /** Returns n2 and n3 for `2,3`. */
  #nodes(numbers: string): CoreNode[] {
    return numbers.split(',').map((number) => this.#node(number));
  }

  #trace(): void {
    const { leader } = this.#node('1').replica;
    for (const { version, quorum, storedMs, ended, endedMs, followers } of leader?.trace.rows({ epoch: 0, seq: 0 }, 100) ?? []) {
      const cells = followers.map(
        ({ delayMs, sentMs, ackedMs }, i) => `n${i + 2} delay ${delayMs} sent ${sentMs ?? '-'} acked ${ackedMs ?? '-'}`,
      );
      this.#lines.append(
        `${formatVersion(version)} need ${quorum} stored ${storedMs ?? '-'}; ${ended === null ? 'not answered' : `${ended} after ${endedMs}`}; ${cells.join('; ')}`,
      );
    }
  }
}
