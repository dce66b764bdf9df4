/** The check of `kvctl doctor` for the databases that `--engine` can use. It is not a fault to have none. */
import type { DoctorCheck } from '../../../cluster/doctor.ts';
import { hasFeature } from '../../../io/host/features.ts';
import { ENGINES } from '../../../store/api/store.ts';
import { versionOf } from './programs.ts';

export function checkEngines(): DoctorCheck[] {
  if (!hasFeature('databases')) return [];
  const missing: string[] = [];
  const versions: string[] = [];
  for (const engine of ENGINES) {
    try {
      versions.push(versionOf(engine));
    } catch (error) {
      missing.push(error instanceof Error ? error.message : String(error));
    }
  }
  const found = versions.length === 0 ? 'no databases for --engine' : versions.join(', ');
  const advice = missing.length === 0 ? null : `nothing, unless you want to measure them: ${missing.join('; ')}`;
  return [{ id: 'engines', verdict: 'ok', found, advice, value: versions.length }];
}
