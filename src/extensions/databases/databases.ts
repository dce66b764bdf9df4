import type { EngineName } from '../../store/api/store.ts';
import type { DatabaseModule } from './module.ts';
import * as modules from './modules.ts';

export const DATABASES: Readonly<Record<EngineName, DatabaseModule>> = modules;
