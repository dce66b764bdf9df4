import { APPLICATION } from '../application.ts';
import type { DatabaseModule } from '../module.ts';
import { USERS } from './schema.ts';
import { mariadbServer } from './server.ts';

export const mariadb: DatabaseModule = {
  server: mariadbServer,
  application: {
    scheme: 'mysql',
    path: `/${APPLICATION}`,
    administrator: USERS.admin,
    variablesOf: ({ host, port, password }) => ({ MYSQL_HOST: host, MYSQL_TCP_PORT: `${port}`, MYSQL_PWD: password }),
    overriding: [],
    client: `mariadb -u ${APPLICATION} ${APPLICATION}`,
  },
  engine: async () => (await import('./engine.ts')).MariadbEngine,
  open: async (address) => (await import('./existing/database.ts')).MariadbDatabase.open(address),
};
