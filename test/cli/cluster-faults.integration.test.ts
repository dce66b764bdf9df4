/** A cluster of processes is broken, repaired, and given another leader. */
import { goldenTests } from '../support/datadriven/golden-tests.ts';
import { clusterFixture } from './cluster-fixture.ts';

goldenTests(import.meta, clusterFixture);
