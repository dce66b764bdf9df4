import { describe } from 'vitest';
import { LONG_DELAY, testBrokenCluster } from './crossing.ts';

describe('if the delay exceeds the timeout', () => testBrokenCluster([LONG_DELAY]));
