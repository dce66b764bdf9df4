/**
 * What an operator can do about an error, as data. next-step-text.ts shows a step in a terminal, a scenario or on a page, and
 * `encodePlans` in an HTTP response.
 */

type Ids = readonly string[];

/** Makes nodes available again. Without nodes, `heal` restores all links, and `restart` starts whatever has ended. */
export interface Recovery {
  readonly kind: 'restart' | 'resume' | 'heal';
  readonly nodes: Ids;
}

export type NextStep =
  | Recovery
  /** Lowers the write quorum, or with `isForced` sets it without a majority. */
  | { readonly kind: 'quorum'; readonly quorum: number; readonly isForced?: boolean }
  /** `isForced`: acknowledged writes may be lost. `isAlone`: forced, and with only the node's own data. */
  | {
      readonly kind: 'promote';
      readonly nodes: Ids;
      readonly isForced?: boolean;
      readonly isAlone?: boolean;
      readonly isLastLeader?: true;
    }
  /** The leader opens a new epoch by force, so that nodes without data need not wait for others. */
  | { readonly kind: 'refill'; readonly nodes: Ids }
  /** The nodes delete their data, and a leader fills them again. */
  | { readonly kind: 'purge'; readonly nodes: Ids; readonly isForced: boolean }
  /** A restart of these nodes, in which the stuck replicas among them set their data aside and get those of the leader. */
  | { readonly kind: 'reseed'; readonly nodes: Ids }
  /** The nodes go on with their damaged data. */
  | { readonly kind: 'accept'; readonly nodes: Ids }
  /** A dry run of a promotion, which shows why the node cannot lead. */
  | { readonly kind: 'ask'; readonly nodes: Ids }
  /**
   * `wait`: the nodes elect a leader by themselves. `up`: start a cluster whose nodes are all down. `renew`: recreate a cluster in which
   * no node has data.
   */
  | { readonly kind: 'wait' | 'up' | 'renew' | 'status' };

export type Promotion = Extract<NextStep, { kind: 'promote' }>;

/** Alternatives, the safest first. The steps of each are taken in their order. */
export type Plans = readonly (readonly NextStep[])[];

/** What is wrong, and what helps. */
export interface Advice {
  /** A sentence without any next step. */
  readonly finding: string;
  readonly next: Plans;
}

/** A step in the member `next` of an error response; see docs/http.md. */
export interface EncodedStep {
  readonly action: string;
  readonly nodes: readonly string[];
  readonly quorum?: number | undefined;
  readonly force?: boolean | undefined;
  readonly gather?: 'none' | undefined;
  /** Absent if the step needs access to processes or files. */
  readonly request?: { readonly method: string; readonly path: string; readonly body?: Readonly<Record<string, unknown>> };
}

export function idsOfStep(step: NextStep): Ids {
  return 'nodes' in step ? step.nodes : [];
}

export function encodePlans(plans: Plans): EncodedStep[][] {
  return plans.map((steps) => steps.map(encodeStep));
}

function encodeStep(step: NextStep): EncodedStep {
  const isAlone = step.kind === 'promote' && step.isAlone === true;
  const isForced = isAlone || step.kind === 'refill' || ('isForced' in step && step.isForced);
  const options = {
    ...(isForced && { force: true }),
    ...(isAlone && { gather: 'none' as const }),
  };
  const quorum = step.kind === 'quorum' ? step.quorum : undefined;
  const requests: Partial<Record<NextStep['kind'], EncodedStep['request']>> = {
    quorum: { method: 'POST', path: '/admin/quorum', body: { write_quorum: quorum, ...options } },
    promote: { method: 'POST', path: '/admin/promote', body: options },
    refill: { method: 'POST', path: '/admin/promote', body: options },
    ask: { method: 'POST', path: '/admin/promote', body: { dry_run: true } },
    status: { method: 'GET', path: '/status' },
  };
  const request = requests[step.kind];
  return { action: step.kind, nodes: idsOfStep(step), ...(quorum !== undefined && { quorum }), ...options, ...(request && { request }) };
}

/** Leaves out each plan that has a step of a newer kvctl. */
export function decodePlans(plans: readonly (readonly EncodedStep[])[]): Plans {
  return plans.map((steps) => steps.map(decodeStep)).filter((steps) => steps.every((step) => step !== null));
}

function decodeStep({ action: kind, nodes, quorum, force: isForced = false, gather }: EncodedStep): NextStep | null {
  if (kind === 'wait' || kind === 'up' || kind === 'renew' || kind === 'status') return { kind };
  if (kind === 'quorum') return quorum === undefined ? null : { kind, quorum, isForced };
  if (kind === 'heal') return { kind, nodes };
  if (nodes.length === 0) return null;
  if (kind === 'promote') return { kind, nodes, isForced, isAlone: gather === 'none' };
  if (kind === 'purge') return { kind, nodes, isForced };
  const plain = (['restart', 'resume', 'refill', 'reseed', 'accept', 'ask'] as const).find((known) => known === kind);
  return plain === undefined ? null : { kind: plain, nodes };
}
