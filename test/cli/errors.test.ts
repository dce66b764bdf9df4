import { Command, CommanderError } from 'commander';
import { describe, expect, test } from 'vitest';
import { describeFailure, stackOf } from '../../src/cli/errors.ts';
import { KvctlError } from '../../src/lib/errors.ts';

const command = new Command('kvctl').command('put').argument('<key>');

describe('what was thrown', () => {
  test('as a usage error does not repeat the password of a URL', () => {
    const { error } = describeFailure(new KvctlError('usage', 'expected x, got "http://ada:s3cr@t@db1"'), command, { commands: {} });
    expect(error?.message).toContain('expected x, got "http://…@db1"\n');
  });

  test.each([[new TypeError('x is not a function')], ['x is not a function']])('by mistake (%s) is a bug to report', (thrown) => {
    const { exitCode, error } = describeFailure(thrown, command, { commands: {} });
    expect(exitCode).toBe(1);
    expect(error?.message).toBe(
      'unexpected error: x is not a function\nthis is a bug in kvctl: please report it with what KVCTL_DEBUG=1 prints',
    );
    expect(error?.code).toBe('internal');
  });

  test('with a URL in the wrong place does not repeat its password', () => {
    const thrown = new CommanderError(1, 'commander.excessArguments', 'error: too many arguments: postgres://bench:s3cr@t@db1/test');
    const { error } = describeFailure(thrown, command, { commands: {} });
    expect(error?.message).toContain('postgres://…@db1/test');
    expect(`${error?.message}${stackOf(error as KvctlError)}`).not.toContain('s3cr');
  });

  test('because the signal aborted is nothing to talk about', () => {
    expect(describeFailure(new DOMException('aborted', 'AbortError'), command, { commands: {} })).toEqual({ exitCode: 0, error: null });
    expect(describeFailure(new DOMException('aborted', 'AbortError'), command, { commands: {}, isAborted: false })).toMatchObject({
      exitCode: 1,
    });
  });

  test('has a stack that goes back to the cause', () => {
    const { error } = describeFailure(new Error('deep down', { cause: new Error('still deeper') }), command, { commands: {} });
    expect(stackOf(error!)).toMatch(/unexpected error: deep down[\s\S]*caused by: Error: deep down[\s\S]*caused by: Error: still deeper/);
  });
});
