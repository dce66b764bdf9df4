// Runs the labs' own compose files in real containers, with only the image changed, and checks them by
// `kvctl check`, as anybody with such a file can do.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { ensureImage } from '../../../../../src/cluster/drivers/compose/image.ts';
import type { GradeReport } from '../../../../../src/extensions/programs/grader/report/document.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { whyNoDocker } from '../../../../support/docker.ts';
import { LAB_NAMES, type LabName, readLabText } from '../../../../support/lab-compose.ts';
import { requireOrSkip } from '../../../../support/require.ts';
import { WHOLE } from '../../grader/grade.ts';
import { leftByCheck } from '../../left-by-check.ts';

const missing = whyNoDocker();
const home = new Home();
let image = '';

beforeEach((ctx) => requireOrSkip(ctx, 'docker', missing === null, missing ?? ''));

beforeAll(async () => {
  if (missing === null) image = await ensureImage({});
}, 300_000);

afterAll(() => home[Symbol.dispose]());

/** The checks that take only seconds with the labs' delays of up to a second. */
const ASKED: Readonly<Record<LabName, readonly string[]>> = {
  'lab-1': ['leader-only', 'round-trip'],
  'lab-2': ['leader-only', 'round-trip', 'quorum-enforced'],
  'lab-3': ['leader-only', 'round-trip'],
  'lab-4': ['leader-only', 'round-trip'],
  'lab-5': ['leader-only', 'round-trip', 'restart'],
};

/** Lab 5 has a program for each role, and data that outlive a restart. The others run with `npm run test:grade`. */
const LABS = LAB_NAMES.filter((lab) => WHOLE || lab === 'lab-5');

test.each(LABS)('the compose file of %s works with our image, and passes', { timeout: 600_000 }, async (lab) => {
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-lab-'));
  try {
    writeFileSync(join(directory, 'docker-compose.yml'), readLabText(lab).replaceAll(/image: kvctl-node$/gm, `image: ${image}`));
    const { stdout, stderr, exitCode } = await home.kvctl(['check', directory, '--only', ASKED[lab].join(','), '-o', 'json']);
    expect(exitCode, `${stdout}${stderr}`).toBe(0);
    const { checks } = JSON.parse(stdout) as GradeReport;
    expect(Object.fromEntries(checks.map(({ id, verdict }) => [id, verdict]))).toEqual(
      Object.fromEntries(ASKED[lab].map((id) => [id, 'pass'])),
    );
    expect(leftByCheck(directory, home.path)).toEqual([]);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});
