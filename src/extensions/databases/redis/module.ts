import type { DatabaseModule } from '../module.ts';
import { redisServer } from './server.ts';

/** Returns true for a call of Redis's client that would reach the default server of this machine. */
function lacksAddress([program = '', ...args]: readonly string[]): boolean {
  return /(?:^|\/)(?:redis|valkey)-cli$/.test(program) && !args.some((word) => ['-u', '-p', '-s'].includes(word));
}

export const redis: DatabaseModule = {
  server: redisServer,
  application: {
    scheme: 'redis',
    usualNames: ['REDIS', 'VALKEY'],
    isSql: false,
    database: '0',
    path: '',
    administrator: 'default',
    variablesOf: () => ({}),
    overriding: [],
    warnings: async (command) =>
      lacksAddress(command)
        ? [`${command[0]} reads no address from variables, so it connects to port 6379: add -u "$DATABASE_URL", within sh -c`]
        : [],
    client: 'redis-cli -u "$DATABASE_URL"',
  },
  engine: async () => (await import('./engine.ts')).RedisEngine,
};
