/** What the databases add to kvctl. */
import { APPLICATIONS } from '../../cli/command-list.ts';
import type { Extension } from '../../cli/extension.ts';
import { engines } from './engines/engines.ts';

export const databases: Extension = {
  commands: {
    exec: {
      group: APPLICATIONS,
      before: 'token',
      summary: 'run a command against a temporary cluster',
      shortHelp: [
        'engine hold delay',
        '--engine postgres --hold -- npm test',
        '--engine mariadb --delay 50 -- pytest',
        '--engine redis -- sh',
      ],
      feature: 'programs',
      isLocal: true,
      cleansUp: true,
      hasNoCluster: true,
      load: () => import('./applications/exec-command.ts'),
    },
    env: {
      group: APPLICATIONS,
      before: 'token',
      summary: 'print connection strings for an application',
      isEvaluated: true,
      isLocal: true,
      load: () => import('./applications/env-command.ts'),
    },
  },
  benchMode: async () => (await import('./existing/bench.ts')).DATABASE_MODE,
  runKind: async () => (await import('./existing/run-kind.ts')).DATABASE_RUN,
  engines,
  doctorChecks: async () => (await import('./engines/doctor.ts')).checkEngines(),
};
