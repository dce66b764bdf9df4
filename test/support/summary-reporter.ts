/**
 * Lists every skipped test with its reason at the end of a run, so that a passed run does not hide what was not tested.
 *
 * It also adds the skipped tests, the failures and the time of each file to the files in the directory KVCTL_TEST_SUMMARY. .ci/run prints
 * them last, because a CI service may keep only the end of a log.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Reporter, SerializedError, TestModule } from 'vitest/node';

const MAX_ERROR_LENGTH = 2_000;

export default class SummaryReporter implements Reporter {
  onTestModuleEnd(module: TestModule): void {
    const seconds = (module.diagnostic().duration / 1000).toFixed(0);
    addTo('times', [`${seconds.padStart(5)} s  ${module.relativeModuleId}\n`]);
    addTo('failed', failuresIn(module));
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    addTo('failed', formatErrors('outside of a test', unhandled));
    const skipped = modules.flatMap(skippedIn);
    addTo('skipped', skipped);
    if (skipped.length > 0) process.stdout.write(`\nSkipped ${skipped.length}, and why:\n${skipped.join('')}`);
  }
}

function addTo(file: 'skipped' | 'failed' | 'times', lines: readonly string[]): void {
  const directory = process.env['KVCTL_TEST_SUMMARY'];
  if (directory) appendFileSync(join(directory, file), lines.join(''));
}

function skippedIn({ project, children, relativeModuleId: file }: TestModule): string[] {
  // With `-t`, every other test counts as skipped.
  if (project.globalConfig.testNamePattern !== undefined) return [];
  return [...children.allTests('skipped')].map((test) => {
    const result = test.result();
    const note = result.state === 'skipped' ? result.note : undefined;
    return `  ${file} > ${test.fullName}: ${note ?? 'no reason given'}\n`;
  });
}

function failuresIn(module: TestModule): string[] {
  const { relativeModuleId: file, children } = module;
  return [
    ...formatErrors(file, module.errors()),
    ...[...children.allSuites()].flatMap((suite) => formatErrors(`${file} > ${suite.fullName}`, suite.errors())),
    ...[...children.allTests('failed')].flatMap((test) => formatErrors(`${file} > ${test.fullName}`, test.result().errors ?? [])),
  ];
}

function formatErrors(title: string, errors: readonly SerializedError[]): string[] {
  return errors.map(({ message, stacks = [], diff }) => {
    const places = stacks.slice(0, 3).map(({ file, line }) => `at ${file}:${line}`);
    const text = [...places, message, diff ?? ''].join('\n').trimEnd().slice(0, MAX_ERROR_LENGTH);
    return `  ${title}\n${text.replace(/^/gm, '    ')}\n`;
  });
}
