/** An npm registry and an image registry on 127.0.0.1, for the rehearsal of a release. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { installTools } from '../../tools/install.ts';
import { freePorts, until } from '../cluster/sandbox.ts';

export class Registries extends DisposableStack {
  /** Bytes that both registries have sent and received. */
  bytes = 0;

  /** Returns the host and port of verdaccio. It accepts only kvctl, and reads other packages from this machine's registry, without a login. */
  startNpm(directory: string): Promise<string> {
    const url = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim();
    const packages = { kvctl: { access: '$all', publish: '$all' }, '**': { access: '$all', proxy: 'machine' } };
    const settings = { storage: join(directory, 'packages'), uplinks: { machine: { url } }, packages, web: { enable: false } };
    const program = join(installTools('release'), '.bin', 'verdaccio');
    return this.#start([program, '--config'], join(directory, 'verdaccio.yaml'), (listen) => ({ ...settings, listen }));
  }

  /** Returns the host and port of docker-registry. */
  startImages(directory: string): Promise<string> {
    const settings = { version: '0.1', storage: { filesystem: { rootdirectory: join(directory, 'images') } } };
    return this.#start(['docker-registry', 'serve'], join(directory, 'images.yaml'), (addr) => ({ ...settings, http: { addr } }));
  }

  /** Starts a server, and in front of it a proxy that counts bytes. */
  async #start([program = '', ...args]: string[], file: string, settingsAt: (address: string) => object): Promise<string> {
    const port = await freePorts(1);
    writeFileSync(file, JSON.stringify(settingsAt(`127.0.0.1:${port}`)));
    const server = spawn(program, [...args, file], { stdio: 'ignore' });
    this.defer(() => server.kill('SIGKILL'));
    await until(`${program} answers`, () => fetch(`http://127.0.0.1:${port}`).then(Boolean, () => false), 100_000);
    const proxy = createServer((client) => {
      const registry = connect(port, '127.0.0.1');
      pipeline(client, registry, client, () => undefined);
      for (const socket of [client, registry]) socket.on('data', ({ length }) => (this.bytes += length));
    });
    this.defer(() => proxy.close());
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  }
}
