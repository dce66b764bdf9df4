// Adds each failure to the file KVCTL_TEST_FAILED. .ci/run prints that file last, because a CI service may keep only the end of a log.
import { appendFileSync } from 'node:fs';
import type { Reporter, SerializedError, TestModule } from 'vitest/node';

const MAX_ERROR_LENGTH = 2_000;

export default class FailureReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]): void {
    const file = process.env['KVCTL_TEST_FAILED'];
    if (file) appendFileSync(file, [...modules.flatMap(failuresIn), ...formatErrors('outside of a test', unhandled)].join(''));
  }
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
