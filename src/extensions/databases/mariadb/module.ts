import { APPLICATION } from '../engines/application.ts';
import type { DatabaseModule } from '../module.ts';
import { USERS } from './schema.ts';
import { mariadbServer } from './server.ts';

export const mariadb: DatabaseModule = {
  server: mariadbServer,
  application: {
    scheme: 'mysql',
    frameworkSchemes: ['mysqlgis', 'trilogy'],
    usualNames: ['MYSQL', 'MARIADB', 'MARIA'],
    isSql: true,
    database: APPLICATION,
    path: `/${APPLICATION}`,
    administrator: USERS.admin,
    variablesOf: ({ host, port, password }) => ({ MYSQL_HOST: host, MYSQL_TCP_PORT: `${port}`, MYSQL_PWD: password }),
    overriding: ['MARIADB_HOST'],
    warnings: async () => (await import('./clients.ts')).optionFileWarnings(),
    wrapClients: async (directory) => (await import('./clients.ts')).wrapClients(directory),
    administratorRisk: 'It can write on a replica, which stops its replication',
    client: `mariadb -u ${APPLICATION} ${APPLICATION}`,
  },
  engine: async () => (await import('./engine.ts')).MariadbEngine,
};
