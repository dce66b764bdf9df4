/**
 * Words the next step for a stopped cluster. After `kvctl down` and `docker compose stop`, a command selects the stopped cluster, although
 * the user may mean the containers, which have other data.
 */
import { runningIn } from '../cluster/inspect/compose-cluster.ts';
import { explainFailure } from '../cluster/inspect/compose-trouble.ts';
import { describeStopped } from '../cluster/inspect/liveness.ts';
import { nameOption } from '../cluster/spec/names.ts';
import { suggest } from '../lib/suggested-command.ts';
import { composeProjectsOf } from './compose-target.ts';
import type { Context } from './context.ts';

/** Returns null unless the Compose file has containers of which none runs. */
export async function adviseBesideContainers(context: Context): Promise<string | null> {
  const [project] = await composeProjectsOf(context);
  if (project === undefined || runningIn(project).length > 0) return null;
  const up = suggest('up', nameOption(context.clusterName));
  const failure = await explainFailure(project);
  if (failure !== null) return failure;
  const isPaused = project.containers.some(({ process }) => process === 'paused');
  const finding = `the containers of Compose project "${project.name}" are ${isPaused ? 'paused' : 'stopped, too'}, and have their own data`;
  return `${finding}\ncontinue with the containers by \`${project.command} ${isPaused ? 'unpause' : 'start'}\`, or with the cluster by ${up}`;
}

/** Says that the selected cluster is stopped, and how to go on. */
export async function describeStoppedCluster(context: Context): Promise<string> {
  const advice = await adviseBesideContainers(context);
  return advice === null ? describeStopped(context.clusterName) : `cluster "${context.clusterName}" is stopped; ${advice}`;
}
