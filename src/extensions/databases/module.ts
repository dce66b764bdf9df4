/** The code of a database. descriptors.ts has its data. */
import type { Address } from '../../traits/address.ts';
import type { ApplicationAccess } from './engines/application.ts';
import type { Engine, EngineOptions } from './engines/engine.ts';
import type { Server } from './engines/server.ts';
import type { ExternalDatabase } from './existing/existing.ts';

/** `engine` and `open` load the package of the database, so only those who need it wait for that. */
export interface DatabaseModule {
  readonly server: Server;
  readonly engine: () => Promise<new (options: EngineOptions) => Engine>;
  /** Absent if applications use kvctl's HTTP API. */
  readonly application?: ApplicationAccess;
  /** Connects to one that kvctl did not start. */
  readonly open: (address: Address) => Promise<ExternalDatabase>;
}
