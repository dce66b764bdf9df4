/** kvctl's HTTP API in front of Redis and etcd. redis.txt has what is the same for all databases. */

import { goldenTests } from '../../../../../support/datadriven/golden-tests.ts';
import { gatewayFixture } from '../../../gateway-fixture.ts';

goldenTests(import.meta, gatewayFixture);
