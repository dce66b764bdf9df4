import { describe } from 'vitest';
import { testBrokenCluster } from './crossing.ts';

describe('if the leader is cut off', () => testBrokenCluster(['partition n1']));
describe('if three followers are cut off', () => testBrokenCluster(['partition n3,n4,n5']));
