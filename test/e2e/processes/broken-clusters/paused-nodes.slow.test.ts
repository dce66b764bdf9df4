import { describe } from 'vitest';
import { testBrokenCluster } from './crossing.ts';

describe('if three followers are paused', () => testBrokenCluster(['pause n3,n4,n5']));
describe('if the leader is paused', () => testBrokenCluster(['pause n1']));
