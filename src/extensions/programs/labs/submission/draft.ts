/**
 * Writes the draft of a mapping file. Pure.
 *
 * What was not found or only assumed is commented out, so every draft is a valid file, and saving it does not turn a guess into a fact.
 */
import type { Mapping } from '../../../../store/api/labs/dialect.ts';
import { type MappingParts, mappingText } from '../api/mapping-file.ts';
import { candidatesText, type Findings } from './findings.ts';

const SHOWN_PATHS = 12;
const EXAMPLES: Mapping = {
  write: { method: 'POST', path: '/PATH', body: { key: '{key}', value: '{value}' }, ok: { status: 200, body: null } },
  read: { method: 'GET', path: '/PATH/{key}', ok: { status: 200, body: { value: '{value}' } } },
};

/** Returns the parts for the services and the variables of a submission. */
export function composeDraft(findings: Findings): string {
  return rolesDraft(findings) + quorumDraft(findings) + delayDraft(findings);
}

/** Returns the parts for the HTTP API. `paths` are those of the sources. */
export function callsDraft(calls: Partial<Mapping>, paths: readonly string[]): string {
  const found = Object.keys(calls).length === 0 ? '' : mappingText(calls);
  const missing = Object.entries(EXAMPLES).filter(([name]) => !(name in calls));
  return missing.length === 0 ? found : found + toComplete(Object.fromEntries(missing), paths.slice(0, SHOWN_PATHS));
}

function rolesDraft({ nodes, mapping, candidates }: Findings): string {
  if (!nodes.ok) return toComplete({ leader: 'SERVICE', followers: candidates.services.slice(1) }, candidates.services);
  const { leader, leaderAssumedFrom } = nodes.value;
  const followers = mapping?.parts.followers;
  const named = { leader: leader.service };
  const leaderText = leaderAssumedFrom === undefined ? mappingText(named) : toConfirm(named, candidates.services);
  return leaderText + (followers === undefined ? '' : mappingText({ followers }));
}

function quorumDraft({ settings: { quorum, guessed }, mapping, candidates }: Findings): string {
  if (mapping?.parts.quorum === null) return mappingText({ quorum: null });
  if (quorum === null) return toComplete({ quorum: 'VARIABLE' }, candidates.quorum, 'Write null if the quorum is fixed in the program.');
  const named = { quorum: quorum.name };
  return guessed.includes(quorum.name) ? toConfirm(named, candidates.quorum) : mappingText(named);
}

function delayDraft({ settings: { delay, guessed }, candidates }: Findings): string {
  const hint = 'A variable with a range, like 0-1000, is both min and max.';
  if (delay === null) return toComplete({ delay: { min: 'VARIABLE', max: 'VARIABLE', unit: 'ms' } }, candidates.delay, hint);
  const { min, max, unit } = delay;
  const named = { delay: { min, max, ...(unit && { unit }) } };
  return guessed.includes(max) ? toConfirm(named, candidates.delay) : mappingText(named);
}

function toComplete(example: MappingParts, candidates: readonly string[], ...hints: readonly string[]): string {
  return commentedOut(['Not detected: uncomment and correct the next lines.', ...hints, candidatesText(candidates)], example);
}

function toConfirm(assumed: MappingParts, candidates: readonly string[]): string {
  return commentedOut(['Assumed: uncomment to confirm or correct it.', candidatesText(candidates)], assumed);
}

function commentedOut(notes: readonly string[], parts: MappingParts): string {
  return notes.map((note) => `## ${note}\n`).join('') + mappingText(parts).replace(/^(?=.)/gm, '# ');
}
