import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

export type RefusingProxy = {
  readonly host: string;
  /** With the password `secret`. */
  readonly url: string;
};

/** Starts an HTTP proxy that refuses every request, as a company's proxy does for internal hosts. */
export async function startRefusingProxy(t: TestContext, status = 403): Promise<RefusingProxy> {
  const server = createServer((_, response) => response.writeHead(status).end('<html>\n<hr>Denied</html>'));
  server.on('connect', (_, socket) => socket.on('error', () => {}).end(`HTTP/1.1 ${status} Denied\r\n\r\n`));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { host, url: `http://me:secret@${host}` };
}

/** Replaces all proxy variables of this process, including the developer's own, until the test ends. */
export function setProxyVariables(t: TestContext, variables: NodeJS.ProcessEnv): void {
  const replace = (next: NodeJS.ProcessEnv): NodeJS.ProcessEnv => {
    const previous = Object.entries(process.env).filter(([name]) => /_proxy$/i.test(name));
    for (const [name] of previous) delete process.env[name];
    Object.assign(process.env, next);
    return Object.fromEntries(previous);
  };
  const original = replace(variables);
  t.after(() => replace(original));
}
