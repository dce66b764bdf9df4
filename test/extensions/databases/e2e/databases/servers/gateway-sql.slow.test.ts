/** kvctl's HTTP API in front of PostgreSQL and MariaDB. */

import { goldenTests } from '../../../../../support/datadriven/golden-tests.ts';
import { gatewayFixture } from '../../../gateway-fixture.ts';

goldenTests(import.meta, gatewayFixture);
