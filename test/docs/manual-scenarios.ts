/** Finds the scenario files that README.md and the manual show whole. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '#entry';

export const MANUAL_SCENARIOS = globSync(['README.md', 'docs/*.md'], { cwd: packageRoot })
  .sort()
  .flatMap((page) =>
    [...readFileSync(join(packageRoot, page), 'utf8').matchAll(/^```yaml\n(name: (.+)\n(?:.*\n)*?)```/gm)].map(
      ([, text = '', name = '']) => ({ page, name, text }),
    ),
  );
