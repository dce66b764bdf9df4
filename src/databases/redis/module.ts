import type { DatabaseModule } from '../module.ts';
import { redisServer } from './server.ts';

export const redis: DatabaseModule = {
  server: redisServer,
  application: {
    scheme: 'redis',
    path: '',
    administrator: 'default',
    variablesOf: () => ({}),
    overriding: [],
    client: 'redis-cli -u "$DATABASE_URL"',
  },
  engine: async () => (await import('./engine.ts')).RedisEngine,
  open: async (address) => (await import('./existing.ts')).RedisDatabase.open(address),
};
