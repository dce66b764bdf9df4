import { test } from 'vitest';
import { expectGatewayPlay } from './gateway-play.ts';

test.for(['postgres', 'mariadb'] as const)('%s.txt (failures 92, 100)', { timeout: 240_000 }, expectGatewayPlay);
