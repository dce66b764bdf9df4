/** Writes the draft of a mapping file. What was not found is commented out, so every draft is a valid file. Pure. */
import { visible } from '../../lib/text.ts';
import type { Mapping } from '../../store/api/labs/dialect.ts';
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
  const note =
    leaderAssumedFrom === undefined ? '' : `# Assumed from ${visible(leaderAssumedFrom)}; ${candidatesText(candidates.services)}\n`;
  return note + mappingText({ leader: leader.service, ...(followers && { followers }) });
}

function quorumDraft({ settings: { quorum, guessed }, mapping, candidates }: Findings): string {
  if (mapping?.parts.quorum === null) return mappingText({ quorum: null });
  if (quorum === null) return toComplete({ quorum: 'VARIABLE' }, candidates.quorum);
  const note = guessed.includes(quorum.name) ? `# Assumed; ${candidatesText(candidates.quorum)}\n` : '';
  return note + mappingText({ quorum: quorum.name });
}

function delayDraft({ settings: { delay, guessed }, candidates }: Findings): string {
  if (delay === null) return toComplete({ delay: { min: 'VARIABLE', max: 'VARIABLE', unit: 'ms' } }, candidates.delay);
  const { min, max, unit } = delay;
  const note = guessed.includes(max) ? `# Assumed; ${candidatesText(candidates.delay)}\n` : '';
  return note + mappingText({ delay: { min, max, ...(unit && { unit }) } });
}

function toComplete(example: MappingParts, candidates: readonly string[]): string {
  const lines = mappingText(example).replace(/^(?=.)/gm, '# ');
  return `## Not detected: uncomment and correct the next lines.\n## ${candidatesText(candidates)}\n${lines}`;
}
