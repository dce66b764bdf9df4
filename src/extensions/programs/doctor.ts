/** The check of `kvctl doctor` for submissions whose `kvctl check` was killed. Without Docker there are none. */
import type { DoctorCheck } from '../../cluster/doctor.ts';
import { abandonedProjects } from './labs/compose/submission-projects.ts';

export async function checkSubmissions(home: string): Promise<DoctorCheck[]> {
  const projects = await abandonedProjects(home).catch(() => []);
  if (projects.length === 0) return [];
  const found = `\`kvctl check\` was killed and left submissions in Docker: ${projects.join(', ')}`;
  const advice = 'the next `kvctl check` of a submission removes them';
  return [{ id: 'submissions', verdict: 'warn', found, advice, value: projects.length }];
}
