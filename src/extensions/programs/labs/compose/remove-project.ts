/** Removes what a Compose project has in Docker, by its label. That needs no Compose file. */
import { docker } from '../../../../cluster/drivers/compose/docker.ts';
import { PROJECT_LABEL } from '../../../../cluster/drivers/compose/list-containers.ts';

const LIST_MS = 60_000;
const REMOVE_MS = 5 * 60_000;
/** How to list and to remove what a project has in Docker. A network or a volume cannot be removed while a container uses it. */
const KINDS = [
  { list: ['ps', '--all'], remove: ['rm', '--force', '--volumes'] },
  { list: ['network', 'ls'], remove: ['network', 'rm'] },
  { list: ['volume', 'ls'], remove: ['volume', 'rm', '--force'] },
] as const;

/** Removes the containers, networks and volumes of a project. Returns true if nothing is left. Throws the errors of `docker`. */
export async function removeProject(project: string): Promise<boolean> {
  const filter = ['--quiet', '--filter', `label=${PROJECT_LABEL}=${project}`];
  const listAll = () => Promise.all(KINDS.map(({ list }) => docker([...list, ...filter], { timeoutMs: LIST_MS })));
  const found = await listAll();
  for (const [index, { remove }] of KINDS.entries()) {
    const ids = found[index]?.split('\n').filter(Boolean) ?? [];
    if (ids.length > 0) await docker([...remove, ...ids], { timeoutMs: REMOVE_MS });
  }
  return (await listAll()).every((ids) => ids === '');
}
