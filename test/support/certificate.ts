import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

/** Makes `server.key` and `server.crt`, a certificate of this machine that is its own authority. Returns false without `openssl`. */
export function makeCertificate(directory: string): boolean {
  const files = ['-keyout', join(directory, 'server.key'), '-out', join(directory, 'server.crt')];
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-pkeyopt', 'ec_param_enc:named_curve', '-nodes'];
  const names = ['-subj', '/CN=own', '-addext', 'subjectAltName=IP:127.0.0.1,DNS:own.invalid'];
  return spawnSync('openssl', ['req', '-x509', '-days', '2', ...key, ...names, ...files], { stdio: 'ignore' }).status === 0;
}
