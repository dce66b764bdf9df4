// Lists every skipped test with its reason at the end of a run, so that a passed run does not hide what was not tested.
// .ci/run collects the lines of all its runs in the file KVCTL_TEST_SKIPPED.
import { appendFileSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';

export default class SkipReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const lines: string[] = [];
    // With `-t`, every other test counts as skipped.
    for (const module of modules.filter(({ project }) => project.globalConfig.testNamePattern === undefined)) {
      for (const test of module.children.allTests('skipped')) {
        const result = test.result();
        const note = result.state === 'skipped' ? result.note : undefined;
        lines.push(`  ${module.relativeModuleId} > ${test.fullName}: ${note ?? 'no reason given'}`);
      }
    }
    if (lines.length === 0) return;
    const list = `${lines.join('\n')}\n`;
    process.stdout.write(`\nSkipped ${lines.length}, and why:\n${list}`);
    const file = process.env['KVCTL_TEST_SKIPPED'];
    if (file) appendFileSync(file, list);
  }
}
