/** What the tools for users' own programs add to kvctl. */
import { CHECKING } from '../../cli/command-list.ts';
import type { Extension } from '../../cli/extension.ts';

export const programs: Extension = {
  commands: {
    check: {
      group: CHECKING,
      before: 'check-history',
      summary: 'grade an implementation of the lab assignment',
      shortHelp: ['list only delay mapping', '', 'my-lab', '*/'],
      feature: 'programs',
      cleansUp: true,
      hasNoCluster: true,
      load: () => import('./grader/command/check.ts'),
    },
  },
  wrappers: {
    parity: () => import('./commands/parity.ts'),
    compare: () => import('./commands/compare.ts'),
  },
  benchMode: async () => (await import('./commands/bench.ts')).PROGRAM_MODE,
  runKind: async () => (await import('./run-kind.ts')).PROGRAM_RUN,
  doctorChecks: async (home) => (await import('./doctor.ts')).checkSubmissions(home),
};
