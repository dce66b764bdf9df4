/** kvctl's HTTP API in front of Redis and etcd. redis.txt has what is the same for all databases. */

import { gatewayFixture } from '../../../databases/gateway-fixture.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';

goldenTests(import.meta, gatewayFixture);
