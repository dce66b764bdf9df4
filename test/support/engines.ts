/** The engines of the program under test, for tests that start or stop clusters without a command. */
import { enginesOf } from '../../src/cli/services.ts';
import type { Engines } from '../../src/cluster/drivers/engines.ts';
import { EXTENSIONS } from '../../src/commands.ts';

export const engines: Engines = enginesOf(EXTENSIONS);
