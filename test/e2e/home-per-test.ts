/** State directories for tests. In the end their clusters are stopped, and they are removed. */

import { afterAll, afterEach, beforeEach, onTestFinished } from 'vitest';
import { down } from '../../src/cluster/lifecycle/down.ts';
import { listNames } from '../../src/cluster/state/state-file.ts';
import { Home } from '../cli/kvctl.ts';
import { engines } from '../support/engines.ts';

async function remove(own: Home): Promise<void> {
  for (const name of listNames(own.path)) await down(name, { engines, home: own.path });
  own[Symbol.dispose]();
}

/** Makes one for the test that runs. */
export function homeOfTest(): Home {
  const own = new Home();
  onTestFinished(() => remove(own));
  return own;
}

/** Makes one for all tests of a file, or of a `describe`. */
export function sharedHome(): Home {
  const own = new Home();
  afterAll(() => remove(own));
  return own;
}

/** The one of the test that runs, after `homePerTest()`. */
export let home: Home;

const keep = (own: Home) => {
  home = own;
};

/** Makes a new one before each test. */
export function homePerTest(handOver: (home: Home) => void = keep): void {
  let own: Home;
  beforeEach(() => {
    own = new Home();
    handOver(own);
  });
  afterEach(() => remove(own));
}
