/** Finds the sources of a submission's servers. */

import { filesIn, isSource, textsOf } from '../../labs/source-files.ts';
import type { SourceFile } from '../../labs/submission/source-settings.ts';
import { testFiles } from './integration-test.ts';
import { plotFiles } from './manual-review.ts';

/** Returns the sources with their paths. Tests and analyses are programs of their own, which others may lack. */
export function serverSourcesIn(root: string): SourceFile[] {
  const files = filesIn(root);
  const others = new Set([...testFiles(files), ...plotFiles(files)]);
  return textsOf(
    root,
    files.filter((file) => isSource(file) && !others.has(file)),
  );
}
