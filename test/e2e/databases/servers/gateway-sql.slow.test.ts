/** kvctl's HTTP API in front of PostgreSQL and MariaDB. */

import { gatewayFixture } from '../../../databases/gateway-fixture.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';

goldenTests(import.meta, gatewayFixture);
