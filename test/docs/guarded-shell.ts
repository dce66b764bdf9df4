/** Limits the harm that a command of the manual can do. The caller also gives it a temporary home and working directory. */

/** An unset variable is an error, and each process gets at most 2 minutes of CPU time and files of 256 MiB (bash: 512 MiB). */
export const SHELL_GUARDS = 'set -u; ulimit -t 120; ulimit -f 524288';
