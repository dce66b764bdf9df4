/** Holds each response that calls a promotion safe against the disks of the nodes on which it rests. */
import type { Effect, Input, PromoteSuccess } from '../../src/store/core/message.ts';
import type { Accepted } from './epoch-history.ts';
import type { Goals } from './goals.ts';
import { sayVersion } from './lineage.ts';
import type { LifeEvent, Observer } from './observer.ts';
import type { Oracle } from './oracle.ts';
import type { ClusterView, SimNode } from './sim-node.ts';
import { must } from './violation.ts';

interface Question {
  readonly gathers: boolean;
  /** The writes that were acknowledged before the request, and that no earlier promotion has given up. */
  readonly writes: readonly Accepted[];
  /** The nodes that have crashed since the request, and may have lost what they reported. */
  readonly crashed: Set<SimNode>;
}

export class Verdicts implements Observer {
  readonly #oracle: Oracle;
  readonly #goals: Goals;
  readonly #questions = new Map<number, Question>();
  #nodes: readonly SimNode[] = [];

  constructor(oracle: Oracle, goals: Goals) {
    this.#oracle = oracle;
    this.#goals = goals;
  }

  watches({ nodes }: ClusterView): void {
    this.#nodes = nodes;
  }

  input(_node: SimNode, input: Input): void {
    if (input.t === 'promote')
      this.#questions.set(input.id, { gathers: input.gathers, writes: this.#protectedWrites(), crashed: new Set() });
  }

  lived(node: SimNode, what: LifeEvent): void {
    if (what === 'crashed') for (const { crashed } of this.#questions.values()) crashed.add(node);
  }

  effect(node: SimNode, effect: Effect): void {
    if (effect.t !== 'promoteReply') return;
    const question = this.#questions.get(effect.id) as Question;
    this.#questions.delete(effect.id);
    const { result } = effect;
    if (result.ok && !result.isForced) this.#judge(node, question, result);
    if (result.ok && result.isForced && result.isDryRun) this.#goals.reach('a dry run called a promotion unsafe');
  }

  /** A response reports a forced quorum, and one that the client has chosen, by a higher quorum of the cluster. */
  #protectedWrites(): Accepted[] {
    const { ledger, requests } = this.#oracle;
    const results = [...requests.writes.puts.values()].flatMap(({ result }) => (result?.ok ? result : []));
    const versions = results.filter(({ quorum, clusterQuorum }) => quorum >= clusterQuorum).map(({ version }) => version);
    return versions.flatMap((version) => ledger.lineage.find(version) ?? []).filter(({ voidedBy }) => voidedBy === null);
  }

  #judge(candidate: SimNode, { gathers, writes, crashed }: Question, { isDryRun, responders, epoch }: PromoteSuccess): void {
    const { ledger } = this.#oracle;
    const used = isDryRun && gathers ? this.#nodes.filter(({ id }) => responders.includes(id)) : [candidate];
    if (used.some((node) => crashed.has(node))) return;
    const leads = candidate.replica.leader?.epoch === epoch;
    const others = [...ledger.lineage.epochs.values()].filter((each) => !leads || each.epoch !== epoch);
    const lastForced = Math.max(0, ...others.filter(({ isForced, isAlone }) => isForced || isAlone).map((each) => each.epoch));
    const lostUndetected = this.#nodes.flatMap((node) => ledger.logEnds.lostBy(node));
    for (const { record } of writes) {
      const { key, version } = record;
      // A leader that is cut off cannot detect its successor, so `kvctl promote` asks the other nodes.
      const isOfSuccessor = leads && version.epoch > epoch;
      const wasDestroyed = lostUndetected.some((row) => row.key === key && row.version.seq >= version.seq);
      if (isOfSuccessor || wasDestroyed || version.epoch < lastForced) continue;
      must(
        used.some((node) => ledger.holds(node, record)),
        'I27',
        () => `${candidate.id} calls its promotion safe, and ${sayVersion(record)} is on none of ${used.map(({ id }) => id).join(', ')}`,
      );
    }
  }
}
