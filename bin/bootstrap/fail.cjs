// Ends a command that could not be loaded. Every version of Node can read this file.
'use strict';

module.exports = function fail() {
  // `eval "$(kvctl env)"` does not see the exit code. src/cli/main.ts does the same for all later errors.
  if (process.argv[2] === 'env' && process.platform !== 'win32') process.stdout.write('false\n');
  process.exitCode = 1;
};
