import { APPLICATION } from '../engines/application.ts';
import type { DatabaseModule } from '../module.ts';
import { postgresServer } from './server.ts';

export const postgres: DatabaseModule = {
  server: postgresServer,
  application: {
    scheme: 'postgres',
    frameworkSchemes: ['postgis', 'pgsql', 'psql'],
    usualNames: ['POSTGRES', 'POSTGRESQL', 'POSTGIS', 'PG', 'PGSQL', 'PSQL'],
    isSql: true,
    database: APPLICATION,
    path: `/${APPLICATION}`,
    administrator: 'postgres',
    variablesOf: ({ host, port, user, password }) => ({
      PGHOST: host,
      PGPORT: `${port}`,
      PGUSER: user,
      PGPASSWORD: password,
      PGDATABASE: APPLICATION,
    }),
    overriding: [
      ...['PGHOSTADDR', 'PGSERVICE', 'PGTARGETSESSIONATTRS', 'PGREQUIREAUTH'],
      // The servers have no encryption.
      ...['PGSSLMODE', 'PGSSLNEGOTIATION', 'PGSSLROOTCERT', 'PGSSLCERTMODE', 'PGREQUIRESSL', 'PGCHANNELBINDING', 'PGGSSENCMODE'],
    ],
    hideClientFiles: async () => (await import('./psqlrc.ts')).hideConnectingFile(),
    warnings: async () => (await import('./psqlrc.ts')).systemFileWarnings(),
    client: 'psql',
    create: async (port, token) => (await import('./application.ts')).createApplication(port, token),
  },
  engine: async () => (await import('./engine.ts')).PostgresEngine,
};
