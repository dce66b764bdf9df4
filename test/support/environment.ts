/**
 * The environment of all tests, and of the programs that they start. Of the user's shell, it has only what selects tests, and what finds
 * the machine's programs and services. A test that needs another variable sets it.
 */
import { fileURLToPath } from 'node:url';
import { isWindows } from './windows.ts';

const INHERITED: readonly RegExp[] = [
  /^(KVCTL_TEST_\w+|VITEST\w*|CHROME_PATH)$/,
  /^(HOME|USER|LOGNAME|XDG_RUNTIME_DIR|LD_LIBRARY_PATH|NIX_LD\w*)$/,
  /^(DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS_VERIFY)|KUBECONFIG)$/,
  // Some tests install packages.
  /^(npm_config_(registry|userconfig|cache)|NODE_EXTRA_CA_CERTS|SSL_CERT_(FILE|DIR))$/i,
  /^(SystemRoot|SystemDrive|windir|ComSpec|PATHEXT|USERPROFILE|USERNAME|APPDATA|ProgramFiles|ProgramData|WINE\w+)$/i,
];

/** Tests run kvctl from many places, and V8's code for each would stay in the user's cache. `npm ci` empties this one. */
const CACHE = fileURLToPath(new URL('../../node_modules/.cache', import.meta.url));

/** Replaces the environment of this process, which Vitest passes on to its workers. */
export function defineEnvironment(temporaryDirectory: string): void {
  const { env } = process;
  const defined = {
    // Windows spells it `Path`, and a copy of the environment with another PATH would then have both.
    PATH: env['PATH'],
    LANG: process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8',
    TZ: 'UTC',
    // Only npm gets the proxy, because curl would use it for the nodes, too.
    npm_config_https_proxy: env['npm_config_https_proxy'] ?? env['HTTPS_PROXY'] ?? env['https_proxy'] ?? '',
    npm_config_noproxy: env['npm_config_noproxy'] || env['NO_PROXY'] || env['no_proxy'] || '',
    [isWindows ? 'TEMP' : 'TMPDIR']: temporaryDirectory,
    [isWindows ? 'LOCALAPPDATA' : 'XDG_CACHE_HOME']: CACHE,
  };
  for (const name of Object.keys(env)) {
    if (!INHERITED.some((pattern) => pattern.test(name))) delete env[name];
  }
  Object.assign(env, defined);
  process.umask(0o022);
}
