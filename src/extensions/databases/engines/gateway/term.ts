/**
 * The file in which the gateway records the primary and the quorum. It exists after the first promotion or change of the quorum.
 *
 * Invariant: n1 does not become the primary because the file is damaged, or is known to be lost. The other nodes would discard the
 * writes of later epochs. An empty file beside it, the marker, shows that there was a promotion.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../../io/file-error.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { replaceDurably } from '../replace-durably.ts';

/** The stored record of the primary, its epoch and the quorum. */
export interface Term {
  /** The index of the node that takes the writes. */
  readonly primary: number;
  /** 1 for the first primary, and one more after each promotion. */
  readonly epoch: number;
  /** Absent until it was changed. The quorum of the cluster's state file counts then. */
  readonly quorum?: number;
  /** The position with which the primary was promoted. It is present only until the primary opens. The file calls it `inherited`. */
  readonly promotedAtPosition?: number;
}

const HOW_TO_WRITE = 'Write them again: {"primary":1,"epoch":2} means n2 after one promotion';

/** Returns when the term is durable. */
export function persistTerm(file: string, { promotedAtPosition: inherited, ...term }: Term): void {
  replaceDurably(file, JSON.stringify({ ...term, inherited }));
  markTerm(file, term);
}

/** Creates the marker after a promotion. */
export function markTerm(file: string, { epoch }: Term): void {
  if (epoch > 1 && !existsSync(markerOf(file))) replaceDurably(markerOf(file), '');
}

/**
 * Throws `io` if the file is damaged, names a node that does not exist, or is missing after a promotion.
 * @param nodes the number of nodes of the cluster
 * @param findPromotion returns what else shows a promotion, as a clause; null if nothing does
 */
export function readTerm(file: string, nodes: number, findPromotion: () => string | null = () => null): Term {
  const refusal = (found: string): KvctlError =>
    new KvctlError('io', `expected the primary and its epoch in ${file}, but ${found}. ${HOW_TO_WRITE}`);
  if (!existsSync(file)) {
    const evidence = findPromotion() ?? (existsSync(markerOf(file)) ? 'a promotion has written it' : null);
    if (evidence === null) return { primary: 0, epoch: 1 };
    throw refusal(`the file is missing, although ${evidence}`);
  }
  const term = parseTerm(attempt(`expected to read ${file}`, () => readFileSync(file, 'utf8')));
  if (term === null || (term.quorum ?? 0) >= nodes) throw refusal('the file is damaged');
  if (term.primary >= nodes) throw refusal(`it names n${term.primary + 1}, and the last node is n${nodes}`);
  return term;
}

function markerOf(file: string): string {
  return join(dirname(file), 'promoted');
}

function parseTerm(text: string): Term | null {
  try {
    const { primary, epoch, quorum, inherited } = JSON.parse(text) as Term & { readonly inherited?: unknown };
    const isCount = (value: number): boolean => Number.isInteger(value) && value >= 0;
    if (!isCount(primary) || !isCount(epoch) || epoch === 0) return null;
    if (quorum !== undefined && !isCount(quorum)) return null;

    const term: Term = quorum === undefined ? { primary, epoch } : { primary, epoch, quorum };
    return typeof inherited === 'number' ? { ...term, promotedAtPosition: inherited } : term;
  } catch {
    return null;
  }
}
