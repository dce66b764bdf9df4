import { describe } from 'vitest';
import { testBrokenCluster } from './crossing.ts';

describe('if the leader is dead', () => testBrokenCluster(['kill n1']));
describe('if no majority runs', () => testBrokenCluster(['kill n1,n3,n4,n5']));
describe('if the leader has no majority after its restart', () => testBrokenCluster(['kill n1,n3,n4,n5', 'restart n1 --wait-timeout 2s']));
