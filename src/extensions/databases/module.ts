/** The code of a database. descriptors.ts has its data. */
import type { ApplicationAccess } from './engines/application.ts';
import type { Engine, EngineOptions } from './engines/engine.ts';
import type { Server } from './engines/server.ts';

/** `engine` loads the package of the database, so only those who need it wait for that. */
export interface DatabaseModule {
  readonly server: Server;
  readonly engine: () => Promise<new (options: EngineOptions) => Engine>;
  /** Absent if applications use kvctl's HTTP API. */
  readonly application?: ApplicationAccess;
}
