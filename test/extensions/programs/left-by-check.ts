import { imageNameOf } from '../../../src/extensions/programs/labs/compose/submission-projects.ts';
import { belongingsOf } from '../../support/docker.ts';

/** Returns what `kvctl check` of this directory, with this state directory, left in Docker. Other tests may be checking other directories. */
export function leftByCheck(directory: string, home: string): string[] {
  return belongingsOf(imageNameOf(directory, home));
}
