/** Checks a page in a browser with axe-core. */
import axe from 'axe-core';
import type { Page } from 'playwright-core';

/** Returns the violations that axe-core rates as serious or critical, and content outside of all landmarks, each with its element. */
export async function seriousViolations(page: Page): Promise<string[]> {
  // The security policy of the pages forbids a script element, but does not apply to the debugger.
  await page.evaluate(axe.source);
  const options: axe.RunOptions = {
    resultTypes: ['violations'],
    preload: false,
    rules: { 'label-content-name-mismatch': { enabled: true } },
  };
  const violations = await page.evaluate<axe.Result[]>(`axe.run(${JSON.stringify(options)}).then(({ violations }) => violations)`);
  return violations
    .filter(({ id, impact }) => impact === 'serious' || impact === 'critical' || id === 'region')
    .flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => `${id}: ${html.slice(0, 200)}: ${failureSummary}`));
}
