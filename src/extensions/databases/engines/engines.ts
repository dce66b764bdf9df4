/** Attaches the engines to the core. Every command loads this file, so each part is loaded on demand. */
import type { Engines } from '../../../cluster/drivers/engines.ts';

export const engines: Engines = {
  driver: async (engine, target) =>
    target === 'compose'
      ? (await import('./drivers/container-driver.ts')).containerDriver(engine)
      : (await import('./drivers/process-driver.ts')).engineDriver(engine),
  connector: async (engine, cluster) => (await import('./connection.ts')).databaseConnector(engine, cluster),
  remarks: async (state, occasion) => (await import('./remarks.ts')).remarksAt(state, occasion),
};
