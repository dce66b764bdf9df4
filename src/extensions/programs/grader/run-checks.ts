/**
 * Runs the checks one after the other. If something that a check needs is missing, its verdict is unknown. If a server stops answering
 * during a check, that check has failed, and the servers are started again; if that is not possible, all later checks are unknown.
 * A check that has failed while kvctl was suspended is repeated. If kvctl is suspended again, a failure that rests on a timeout or on
 * measured times becomes unknown, and kvctl does not store the result. A wrong response remains a failure.
 */

import { stillMsBetween } from '../../../io/suspension.ts';
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { isCrash, type LabExchange } from '../labs/api/exchange.ts';
import { lastOutput } from '../labs/control.ts';
import type { LabNode } from '../labs/servers.ts';
import { CHECKS } from './checks/all.ts';
import { type ProbeResult, writesMissing } from './harness/calibrate.ts';
import { type Check, type CheckContext, type CheckFinding, doesNotApply, type Need, unknown, WRITES_GET_LOST } from './harness/check.ts';
import { measureTiming, type Timing } from './harness/measure-timing.ts';
import { causeOutage, type Outage } from './harness/run-outage.ts';
import type { SystemUnderTest } from './harness/system-under-test.ts';
import { readsMissing } from './harness/unreadable-followers.ts';

export interface CheckResult extends Check, CheckFinding {
  readonly tookMs: Ms;
}

interface Attempt {
  readonly finding: CheckFinding;
  /** True if kvctl was suspended during it, and perhaps the servers with it. */
  readonly wasSuspended: boolean;
}

/** A node that does not answer for this long, in ms, counts as dead. */
const ANSWER_MS = 6_000;

export class Grader implements CheckContext {
  readonly subject: SystemUnderTest;
  readonly probe: ProbeResult;
  /** Why later checks cannot be run; null as long as all nodes answer. */
  #ended: string | null = null;
  #timing: Promise<Timing> | null = null;
  #outage: Promise<Outage> | null = null;

  constructor(subject: SystemUnderTest, probe: ProbeResult) {
    this.subject = subject;
    this.probe = probe;
  }

  get isTimed(): boolean {
    return this.#timing !== null;
  }

  timing(): Promise<Timing> {
    this.#timing ??= measureTiming(this.subject, this.probe);
    return this.#timing;
  }

  outage(): Promise<Outage> {
    this.#outage ??= causeOutage(this.subject, this.probe);
    return this.#outage;
  }

  /** Rejects only if the signal is aborted or kvctl itself has a bug. */
  async run(check: Check): Promise<CheckResult> {
    const startMs = performance.now();
    const first = await this.#attempt(check);
    const isRepeated = first.wasSuspended && isInDoubt(first.finding) && this.#ended === null;
    const finding = unlessSuspensionExplains(check, isRepeated ? await this.#attempt(check) : first);
    const requests = finding.requests.map((request) => ({ ...request, settings: this.subject.settingsAt(request.sentMs) }));
    return { ...check, ...finding, ...(await this.#logOf({ ...finding, requests })), requests, tookMs: performance.now() - startMs };
  }

  async #attempt(check: Check): Promise<Attempt> {
    const [startMs, timing, outage] = [performance.now(), this.#timing, this.#outage];
    const finding = await this.#find(check);
    const wasSuspended = stillMsBetween(startMs) > 0;
    // No later check may use a measurement that was made meanwhile.
    if (wasSuspended) [this.#timing, this.#outage] = [timing, outage];
    return { finding, wasSuspended };
  }

  /** Returns the last lines of the server that failed, which have the exception. They are lost when it is restarted for the next check. */
  async #logOf({ verdict, output, requests }: CheckFinding): Promise<Pick<CheckFinding, 'output' | 'outputOf'>> {
    if (output !== undefined || verdict !== 'fail') return {};
    const isUp = ({ name, container = name }: LabNode, { settings }: LabExchange) => settings?.stopped.includes(container) !== true;
    const crashed = this.subject.peers.find((peer) =>
      requests.some((each) => each.node === peer.name && isCrash(each) && isUp(peer, each)),
    );
    const showsRefusal = this.probe.refused?.replies.some((reply) => requests.some(({ sentMs }) => sentMs === reply.sentMs));
    const node = crashed ?? (showsRefusal ? this.subject.leader : undefined);
    const log = node === undefined ? '' : await lastOutput(this.subject.control, node);
    return log === '' ? {} : { output: log, outputOf: `${node?.name}` };
  }

  async #find(check: Check): Promise<CheckFinding> {
    if (this.#ended !== null) return unknown(this.#ended);
    if (check.needs.includes('remove') && this.subject.api.mapping.remove === undefined)
      return doesNotApply('These servers have no call that deletes a key.');
    if (this.probe.split !== undefined && check.allowsSplit !== true)
      return unknown(`Not tested, because ${this.probe.split.node.name} gives different responses to the same read: see round-trip.`);
    const missing = check.needs.map((need) => missingFor(need, this)).find((why) => why !== null);
    if (missing !== undefined && missing !== null) return unknown(missing);
    const finding = await check.run(this).catch((error: unknown) => {
      if (!(error instanceof KvctlError)) throw error;
      return { ...unknown(`Not tested: ${error.message}.`), isPrevented: true };
    });
    const silent = await this.#silent();
    if (silent.length === 0) return finding;
    const names = silent.map(({ name }) => name).join(', ');
    const limits = (await this.subject.control?.limitsReached?.()) ?? [];
    const isOurs = silent.every(({ name }) => this.subject.everStopped.has(name));
    if (!(await this.subject.revive(silent))) this.#ended = `Not tested: ${names} stopped answering during the check ${check.id}.`;
    // If this run stopped the nodes and could not start them again, that says nothing about the servers.
    if (isOurs) return finding;
    const why =
      `${names} stopped answering during this check, ` +
      `and did not answer again for ${ANSWER_MS / 1000} s.${limits.map((line) => ` ${line}.`).join('')}`;
    return { ...finding, verdict: 'fail', why: finding.verdict === 'fail' ? `${finding.why} ${why}` : why };
  }

  /** Returns the nodes that answered at the beginning and no longer do. */
  async #silent(): Promise<LabNode[]> {
    const { subject, probe } = this;
    const peers = subject.peers.filter((peer) => !probe.silent.includes(peer));
    const answers = await Promise.all(peers.map((peer) => subject.waitForLiveness(peer, true, ANSWER_MS)));
    return peers.filter((_, index) => answers[index] === false);
  }
}

function isInDoubt({ verdict, isNotApplicable = false }: CheckFinding): boolean {
  return verdict !== 'pass' && !isNotApplicable;
}

/**
 * Returns unknown instead of a result that a suspension can explain. A failure is such a result if it follows from measured times, or from
 * a request that was under way meanwhile and got no response, or the error of a server's own timeout. A wrong answer remains a failure.
 */
function unlessSuspensionExplains({ isTimed = false }: Check, { finding, wasSuspended }: Attempt): CheckFinding {
  const hasTimedOut = ({ status, sentMs, endMs }: LabExchange): boolean =>
    (status === null || status >= 500) && stillMsBetween(sentMs, endMs) > 0;
  const restsOnTimes = isTimed || finding.verdict === 'unknown';
  const isExplained = (wasSuspended && restsOnTimes) || finding.requests.some(hasTimedOut);
  if (!isInDoubt(finding) || !isExplained) return finding;
  return { ...unknown('Not decided: kvctl was suspended during this check, as when the machine sleeps. Check again.'), isPrevented: true };
}

/** Returns the checks with these ids, in the order in which they run; all of them for null. */
export function chosenChecks(ids: readonly string[] | null): readonly Check[] {
  return ids === null ? CHECKS : CHECKS.filter(({ id }) => ids.includes(id));
}

/** Returns what is missing, in a sentence for the user, or null if the need is met. */
function missingFor(need: Need, { subject, probe }: CheckContext): string | null {
  const { followers } = subject;
  switch (need) {
    case 'writes':
      return writesMissing(probe);
    case 'followers':
    case 'two followers':
      if (probe.silent.length > 0)
        return `Not tested: ${probe.silent.map(({ name, url }) => `${name} does not answer at ${url}`).join(', ')}.`;
      if (followers.length === 0) return 'Not tested: no follower was given (--follower URL).';
      return need === 'two followers' && followers.length < 2 ? 'Not tested: it needs two followers to see a difference.' : null;
    case 'all followers': {
      const { otherFollowerCount = 0 } = subject.target;
      return otherFollowerCount === 0 || otherFollowerCount === null
        ? null
        : `Not tested: the leader has ${followers.length + otherFollowerCount} followers, and only ${followers.length} can be watched here.`;
    }
    case 'reads':
      return readsMissing(probe.unreadable, followers);
    case 'copies':
      return readsMissing(probe.unreadable, followers) ?? (probe.lost.length > 0 ? WRITES_GET_LOST : null);
    case 'safe copies':
      return readsMissing(probe.unreadable, followers) ?? (probe.safeQuorum === null ? WRITES_GET_LOST : null);
    case 'remove':
      // A submission without this call is not asked for it (#find).
      return null;
    case 'control':
      return subject.control === null ? 'Not tested: it needs nodes that can be stopped and started (--stop-cmd and --start-cmd).' : null;
  }
}
