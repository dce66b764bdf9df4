/** Attaches the engines to the core. Every command loads this file, so each part is loaded on demand. */
import type { Engines } from '../../../cluster/drivers/engines.ts';

export const engines: Engines = {
  driver: async (engine, target) =>
    target === 'compose'
      ? (await import('../../../cluster/drivers/database/container-driver.ts')).containerDriver(engine)
      : (await import('../../../cluster/drivers/database/process-driver.ts')).engineDriver(engine),
  connector: async (engine, cluster) =>
    (await import('../../../cluster/drivers/database/connection.ts')).databaseConnector(engine, cluster),
  remarks: async (state, occasion) => (await import('../../../cluster/drivers/database/remarks.ts')).remarksAt(state, occasion),
};
