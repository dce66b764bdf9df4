/** What kvctl has found in a submission before it starts anything, what it has assumed, and the one error that names what is missing. Pure. */
import { join } from 'node:path';
import type { ErrorDetail, KvctlError } from '../../../../lib/errors.ts';
import type { Result } from '../../../../lib/result.ts';
import { list, shellWord, visible } from '../../../../lib/text.ts';
import { MAPPING_FILE, type MappingFile, mappingRemarks } from '../api/mapping-file.ts';
import { asMapping, type YamlMapping } from '../compose/sandbox.ts';
import { type ComposeNodes, FOLLOWERS_VARIABLE } from '../compose/services.ts';
import {
  type ComposeSettings,
  mentions,
  quorumCandidates,
  RANGE,
  settingsOf,
  variablesIn,
  variablesOf,
  withAssumedQuorum,
} from '../compose/settings.ts';
import { isAboutWrites } from '../compose/variable-names.ts';
import { advised } from '../grading-error.ts';
import { type SourceFile, variablesNamed } from './source-settings.ts';

export interface Findings {
  /** The directory as the user typed it. */
  readonly directory: string;
  readonly mapping: MappingFile | null;
  readonly nodes: Result<ComposeNodes>;
  readonly settings: ComposeSettings;
  /** Variables of the mapping file that are neither in the Compose file nor in the sources. */
  readonly unknownVariables: readonly string[];
  /** Names of services, and variables as `NAME=value`. */
  readonly candidates: Readonly<Record<'services' | 'quorum' | 'delay', readonly string[]>>;
}

/** `services` are those of the resolved Compose file. While the leader is unknown, the variables of all services count as its own. */
export function findingsOf(
  known: Pick<Findings, 'directory' | 'mapping' | 'nodes'>,
  services: YamlMapping,
  sources: readonly SourceFile[],
): Findings {
  const { nodes, mapping } = known;
  const all = Object.values(services);
  const merged = { environment: Object.fromEntries(all.flatMap((service) => [...variablesOf(asMapping(service))])) };
  const leader = nodes.ok ? services[nodes.value.leader.service] : merged;
  const followers = nodes.ok ? nodes.value.followers.map(({ service }) => services[service]) : all;
  const others = nodes.ok ? nodes.value.unlisted.length + (nodes.value.otherFollowerCount ?? 0) : 0;
  const quorums = quorumCandidates(leader, followers);
  // FOLLOWER_COUNT=5 and NODES=6 beside five followers are their numbers, but W=6 is a quorum that counts the leader.
  const isCount = (name: string, value: number): boolean =>
    value > followers.length ? !isAboutWrites(name) : value === followers.length && FOLLOWERS_VARIABLE.test(name);
  const likely = quorums.filter(([name, value]) => !isCount(name, Number(value)));
  const ofSources = variablesNamed(sources);
  const named = settingsOf(leader, ofSources, mapping?.parts, 1 + followers.length + others);
  const settings = mapping?.parts.quorum === null ? named : withAssumedQuorum(named, likely, sources);
  const numbers = [...variablesOf(asMapping(leader))].filter(
    ([name, value]) => (/^\d+(\.\d+)?([mnuµ]?s)?$/.test(value) || RANGE.test(value)) && name !== settings.quorum?.name,
  );
  const shown = (pair: readonly string[]) => pair.join('=');
  const candidates = { services: Object.keys(services), quorum: quorums.map(shown), delay: numbers.map(shown) };
  const declared = new Set([...Object.keys(merged.environment), ...ofSources.map(({ name }) => name)]);
  const isUnknown = (name: string) => !declared.has(name) && !sources.some(({ text }) => mentions(text, name));
  return { ...known, settings, candidates, unknownVariables: variablesIn(mapping?.parts ?? {}).filter(isUnknown) };
}

/** Returns the sentences for a report that name the mapping file and an assumed leader. */
export function remarksOn({ mapping, nodes }: Findings): string[] {
  const remarks = mappingRemarks(mapping?.name);
  if (nodes.ok && nodes.value.leaderAssumedFrom !== undefined)
    remarks.push(`kvctl assumed that ${nodes.value.leader.name} is the leader, because ${nodes.value.leaderAssumedFrom} names it.`);
  return remarks.map(visible);
}

export function candidatesText(candidates: readonly string[]): string {
  return candidates.length === 0 ? 'no candidates' : `candidates: ${visible(candidates.join(', '))}`;
}

/** Why a part is missing that only the running submission shows. */
interface Observed {
  readonly roles?: string | undefined;
  readonly api?: string;
}

/** Returns the error that names every part that is known to be missing. */
export function missingParts(findings: Findings, observed: Observed = {}, detail: ErrorDetail = {}): KvctlError {
  const { directory, mapping, nodes, settings, candidates } = findings;
  const lacksQuorum = settings.quorum === null && mapping?.parts.quorum !== null;
  const whyUnknown = (names: readonly (string | undefined)[], others: readonly string[]) => {
    const unknown = findings.unknownVariables.filter((name) => names.includes(name));
    if (unknown.length === 0) return undefined;
    return `the mapping names ${list(unknown)}, which the submission does not have (${candidatesText(others)})`;
  };
  const reasons = {
    roles: nodes.ok ? observed.roles : nodes.message,
    API: observed.api,
    quorum: lacksQuorum
      ? `unknown variable (${candidatesText(candidates.quorum)})`
      : whyUnknown([settings.quorum?.name], candidates.quorum),
    delays:
      settings.delay === null
        ? `unknown variables (${candidatesText(candidates.delay)})`
        : whyUnknown([settings.delay.min, settings.delay.max], candidates.delay),
  };
  const missing = Object.entries(reasons).filter(([, reason]) => reason !== undefined);
  const lines = [
    `could not detect ${list(missing.map(([part]) => `the ${part}`))} of the submission:`,
    ...missing.map(([part, reason]) => `  ${part}: ${reason}`),
    `Name what is missing in ${visible(mapping?.name ?? MAPPING_FILE)}.`,
  ];
  const word = (path: string) => shellWord(visible(path));
  // A redirection would empty a file that exists.
  const redirection = mapping === null ? ` > ${word(join(directory, MAPPING_FILE))}` : '';
  const advice = ` For a draft, run:\n  kvctl check ${word(directory)} --print-mapping${redirection}`;
  return advised('usage', lines.join('\n'), advice, { is_unrecognised: true, ...detail });
}
