import type { DatabaseModule } from '../module.ts';
import { etcdServer } from './server.ts';

export const etcd: DatabaseModule = {
  server: etcdServer,
  engine: async () => (await import('./engine.ts')).EtcdEngine,
};
