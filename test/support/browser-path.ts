/** Finds the browser of the tests. As a program, it exits with 1 if there is none, which .ci/run uses. */
import { existsSync } from 'node:fs';
import { findInPath } from '../../src/io/find-in-path.ts';

const PROGRAMS = ['chromium', 'chromium-browser', 'google-chrome'];

/** The file that CHROME_PATH names, or else the first of these programs in PATH. */
export const CHROME: string = process.env['CHROME_PATH'] ?? PROGRAMS.map(findInPath).find((path) => path !== null) ?? 'chromium';
export const hasBrowser: boolean = existsSync(CHROME);

if (import.meta.main) process.exitCode = hasBrowser ? 0 : 1;
