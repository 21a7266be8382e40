/**
 * Checks at startup that a member can listen on its addresses. A member opens its peer port only after it has joined a
 * cluster. Without this check, a member that cannot open that port would be added to the cluster, but would never
 * respond.
 */
import { lstat, unlink } from 'node:fs/promises';
import { BoundSocket, connect, createServer, isIP, type Server } from 'node:net';
import { ConfigError } from '../../platform/process/configuration.ts';
import { formatAddress, type HostPort } from '../transport/address.ts';
import type { Addresses } from './addresses.ts';

type Listener = { readonly flag: string; readonly at: HostPort };

/**
 * @throws ConfigError if an address cannot be bound, or if two addresses conflict even though they are written
 * differently
 */
export async function assertCanListen({
  listeners: { client, peer, metrics },
  listenHealth,
}: Pick<Addresses, 'listeners' | 'listenHealth'>): Promise<void> {
  const health = listenHealth === null ? [] : [{ flag: '--listen-health', at: listenHealth }];
  const listeners: Listener[] = [];
  for (const { flag, at } of [...client, ...peer, ...metrics, ...health]) {
    if ('path' in at) await claimSocketFile(flag, at.path);
    else listeners.push({ flag, at });
  }
  // Bind all addresses at once, because only the OS knows which ones conflict, such as `localhost` and 127.0.0.1.
  const held: Server[] = [];
  try {
    for (const [index, listener] of listeners.entries()) {
      // Avoid listening where possible, because scripts take an open port for a member that has started.
      if (listeners.every((other) => other === listener || areDistinct(other.at, listener.at)) && canBind(listener.at))
        continue;
      const outcome = await listen(listener.at);
      if (typeof outcome !== 'string') {
        held.push(outcome);
        continue;
      }
      const other = listeners.slice(0, index).find(({ at }) => at.port === listener.at.port);
      await Promise.all(held.splice(0).map(close));
      throw other !== undefined && (await isFree(listener.at)) ? clash(listener, other) : refusal(listener, outcome);
    }
  } finally {
    await Promise.all(held.map(close));
  }
}

function areDistinct(a: HostPort, b: HostPort): boolean {
  return a.port !== b.port || (a.host !== b.host && [a, b].every(({ host }) => isIP(host) === 4 && host !== '0.0.0.0'));
}

/** False also for a host name, which `BoundSocket` does not resolve. The caller then listens. */
function canBind(at: HostPort): boolean {
  try {
    new BoundSocket(at).close();
    return true;
  } catch {
    return false;
  }
}

/** Removes the socket file that a killed process left behind, and checks that a new one can be created. */
async function claimSocketFile(flag: string, path: string): Promise<void> {
  // If the removal fails, listening reports the problem.
  if (await isStaleSocket(path)) await unlink(path).catch(() => undefined);
  const outcome = await listen({ path });
  if (typeof outcome !== 'string') return close(outcome);
  const why = outcome === 'EADDRINUSE' ? 'another process listens on it, or it is not a socket' : outcome;
  throw new ConfigError([`cannot listen on the Unix socket ${path}: ${why}. Choose another path with ${flag}`]);
}

async function isStaleSocket(path: string): Promise<boolean> {
  const stats = await lstat(path).catch(() => null);
  if (stats?.isSocket() !== true) return false;
  return new Promise((resolve) => {
    const socket = connect({ path }, () => {
      socket.destroy();
      resolve(false);
    });
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'));
  });
}

function clash({ flag, at }: Listener, other: Listener): ConfigError {
  return new ConfigError([
    `${flag}: '${formatAddress(at.host, at.port)}' is already used by ${other.flag}: choose another port`,
  ]);
}

function refusal({ flag, at: { host, port } }: Listener, code: string): ConfigError {
  return new ConfigError([`cannot listen on ${formatAddress(host, port)}: ${describeListenError(code, flag)}`]);
}

function describeListenError(code: string, flag: string): string {
  switch (code) {
    case 'EADDRINUSE':
      return `the port is in use. Stop the process that listens on it, or choose another with ${flag}`;
    case 'EADDRNOTAVAIL':
      return `this machine has no such address. Choose another with ${flag}`;
    default:
      return `${code}. Choose another with ${flag}`;
  }
}

async function isFree(at: HostPort): Promise<boolean> {
  const outcome = await listen(at);
  if (typeof outcome === 'string') return false;
  await close(outcome);
  return true;
}

/** Listens on an address. Returns the error code on failure. */
function listen(at: HostPort | { readonly path: string }): Promise<Server | string> {
  return new Promise((resolve) => {
    // Peers keep dialing. A connection that is accepted but never read would prevent this server from closing.
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen(at, () => resolve(server));
  });
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}
