/** Model servers with the real gateway in front of them, and what the cluster's driver does to both. */

import { Gateway } from '../../../../src/extensions/databases/engines/gateway/gateway.ts';
import type { Records } from '../../../../src/extensions/databases/engines/gateway/records.ts';
import type { Term } from '../../../../src/extensions/databases/engines/gateway/term.ts';
import type { Stored } from '../../../../src/extensions/databases/engines/record-file.ts';
import type { Prng } from '../../../../src/lib/prng.ts';
import { ModelEngine } from './model-engine.ts';
import { ModelLink } from './model-link.ts';
import { ModelRaft } from './model-raft.ts';
import { type Flavor, type LogRecord, ModelServer } from './model-server.ts';
import { VirtualTime } from './virtual-time.ts';

/** What can be seen from outside of the gateway. */
export interface Observer {
  /** The gateway has sent a call that changes a server, or has changed the node's link. */
  sent?(call: string, node: number): void;
  /** Called before and after a file is replaced. An error of either makes the save fail. */
  saving?(file: keyof Records): void;
  saved?(file: keyof Records): void;
  /** The gateway ends its own process. */
  halted?(): void;
  opened?(server: ModelServer): void;
  receives?(replica: ModelServer, source: ModelServer): void;
}

export class ModelCluster {
  readonly flavor: Flavor;
  readonly time = new VirtualTime();
  readonly servers: readonly ModelServer[];
  /** Null unless the servers elect their primary. */
  readonly raft: ModelRaft | null;
  links: readonly ModelLink[] = [];
  observer: Observer = {};
  /** Null while its process is down. */
  gateway: Gateway | null = null;
  /** By key: the record of each write that a server has begun. */
  readonly records = new Map<string, LogRecord>();
  /** What the gateways have logged. */
  readonly logLines: string[] = [];
  readonly #files = new Map<keyof Records, unknown>([['term', { primary: 0, epoch: 1 }]]);
  #openings = 0;
  #isAdvanceDue = false;
  #endProcess = (): void => undefined;

  constructor(flavor: Flavor, nodes: number, random: Prng) {
    this.flavor = flavor;
    this.servers = Array.from({ length: nodes }, (_, node) => new ModelServer(node, flavor, this.time, random.fork(`n${node}`)));
    for (const server of this.servers) server.onChange = () => this.#advanceSoon();
    this.raft = flavor === 'etcd' ? new ModelRaft(this) : null;
  }

  /** As the gateway's file has it. */
  get term(): Term {
    return this.#files.get('term') as Term;
  }

  /** The gateway does not store the result of an election. */
  get primary(): ModelServer {
    return this.server(((this.raft && this.gateway?.roles) ?? this.term).primary);
  }

  server(node: number): ModelServer {
    return this.servers[node] as ModelServer;
  }

  countOpening(): number {
    return ++this.#openings;
  }

  /** Redis takes the quorum from the write, and PostgreSQL lets a write skip the server's. etcd forwards it to its leader. */
  commit(asked: ModelServer, key: string, quorum: number): Promise<LogRecord | null> {
    const server = asked.isWritable || !this.raft?.hasLeader ? asked : this.raft.leader;
    const committed = server.commit(key, this.flavor === 'redis' || (this.flavor === 'postgres' && quorum === 0) ? quorum : null);
    this.records.set(key, server.log.at(-1) as LogRecord);
    return committed;
  }

  /** An old primary of PostgreSQL needs a copy, like a node that was emptied. Without a primary to copy from, it stays down. */
  start(server: ModelServer, isEmptied = false): void {
    if (server.state !== 'down') return;
    const { primary, flavor } = this;
    if (server !== primary && (isEmptied || (flavor === 'postgres' && server.role === 'primary'))) {
      if (primary.state !== 'running') return;
      if (!isEmptied) server.setAside();
      server.isStuck = false;
      server.replaceLog(flavor === 'postgres' ? primary.log : []);
      server.role = 'replica';
    }
    for (const link of this.links) link.advance();
    server.start();
  }

  /** @param quorum that with which the cluster was created */
  startGateway(quorum: number): Gateway {
    let isAlive = true;
    const time = this.time.whileAlive(() => isAlive);
    const engine = new ModelEngine(this, time);
    const source = (): ModelServer => this.raft?.leader ?? this.server(gateway.roles.source);
    this.links = this.servers.map((replica) => {
      const onSend = (sender: ModelServer): void => this.observer.receives?.(replica, sender);
      return new ModelLink({ replica, source, onSend }, this.flavor, time);
    });
    const file = <T>(name: keyof Records, initial: T): Stored<T> => {
      const files = this.#files;
      return {
        get value() {
          return (files.get(name) ?? initial) as T;
        },
        save: (value) => {
          if (!isAlive) return;
          this.observer.saving?.(name);
          files.set(name, value);
          this.observer.saved?.(name);
        },
      };
    };
    const records: Records = {
      term: file('term', this.term),
      quorums: file('quorums', { recent: quorum, earlier: [] }),
      refills: file('refills', []),
      diverged: file('diverged', []),
      hold: file('hold', false),
    };
    const members = this.servers.map(({ id }) => ({ id, url: `http://${id}` }));
    const config = { engine: this.flavor, members, quorum, lineage: 'model', quorumTimeoutMs: 2_000, delay: '0', seed: 1 };
    const processes = { pidOf: () => null, isRunning: (node: number) => this.server(node).state === 'running' };
    const links = this.links.map((link, node) => this.#watched(link, node));
    const halt = (error: Error): never => {
      this.observer.halted?.();
      throw error;
    };
    const write = (fields: object, message: string): void => void this.logLines.push(`${message}: ${Object.values(fields)}`);
    const log = { info: write, warn: write };
    const gateway = new Gateway(config, { engine, links, time, records, processes, log, halt });
    this.gateway = gateway;
    this.#endProcess = () => {
      isAlive = false;
      engine.close();
    };
    gateway.start();
    return gateway;
  }

  crashGateway(): void {
    this.#endProcess();
    for (const link of this.links) link.reset();
    this.links = [];
    this.gateway = null;
  }

  /** Returns the link for the gateway, whose changes take effect and are reported. */
  #watched(link: ModelLink, node: number): ModelLink {
    return new Proxy(link, {
      get: (_, name) => {
        const member = Reflect.get(link, name);
        if (typeof member !== 'function') return member;
        this.#advanceSoon();
        return member.bind(link);
      },
      set: (_, name, value) => {
        if (Reflect.get(link, name) === value) return true;
        this.observer.sent?.(`link.${String(name)}`, node);
        this.#advanceSoon();
        return Reflect.set(link, name, value);
      },
    });
  }

  #advanceSoon(): void {
    if (this.#isAdvanceDue) return;
    this.#isAdvanceDue = true;
    this.time.after(0, () => {
      this.#isAdvanceDue = false;
      for (const link of this.links) link.advance();
    });
  }
}
