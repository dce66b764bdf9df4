import type { DatabaseModule } from '../module.ts';
import { mariadbServer } from './server.ts';

export const mariadb: DatabaseModule = {
  server: mariadbServer,
  engine: async () => (await import('./engine.ts')).MariadbEngine,
  open: async (address) => (await import('./existing/database.ts')).MariadbDatabase.open(address),
};
