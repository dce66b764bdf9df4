/** What the pages add to kvctl. */
import { EXPERIMENTS } from '../../cli/command-list.ts';
import type { Extension } from '../../cli/extension.ts';

export const pages: Extension = {
  commands: {
    dashboard: {
      group: EXPERIMENTS,
      summary: 'watch and control a cluster in the browser',
      cleansUp: true,
      load: () => import('./dashboard/command.ts'),
    },
    playground: {
      group: EXPERIMENTS,
      summary: 'open a simulated cluster in the browser',
      cleansUp: true,
      hasNoCluster: true,
      load: () => import('./playground-command.ts'),
    },
  },
};
