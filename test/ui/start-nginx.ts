import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { freePorts } from '../harness/free-ports.ts';
import type { TlsPaths } from '../harness/member-commands.ts';
import { until } from '../harness/until.ts';

/** Starts nginx with TLS and compression, and returns its port. Its files go into the certificate's directory. */
export async function startNginx(t: TestContext, { certPath, keyPath }: TlsPaths, locations: string): Promise<number> {
  const directory = path.dirname(certPath);
  const port = await freePorts(1);
  const temporaryPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path ${use};`);
  const configuration = `
    daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off; gzip on; gzip_types *; ${temporaryPaths.join(' ')}
      server { listen 127.0.0.1:${port} ssl; ssl_certificate ${certPath}; ssl_certificate_key ${keyPath}; ${locations} }
    }`;
  await writeFile(path.join(directory, 'nginx.conf'), configuration);
  const nginx = spawn('nginx', ['-p', directory, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' });
  t.after(() => nginx.kill());
  await until('nginx listens', () => isListening(port));
  return port;
}

export async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  const [connected] = await Promise.allSettled([once(socket, 'connect')]);
  socket.destroy();
  return connected.status === 'fulfilled';
}
