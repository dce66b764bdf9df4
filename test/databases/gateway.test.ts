import { test } from 'vitest';
import { expectGatewayPlay } from './gateway-play.ts';

// redis.txt has what is the same for all databases.
test.for(['redis', 'etcd'] as const)('%s.txt (failures 91, 92, 94, 98, 99)', { timeout: 240_000 }, expectGatewayPlay);
