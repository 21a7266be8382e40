/** Finds free TCP ports on the loopback address. */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { connect, createServer } from 'node:net';
import { UserError } from '../../platform/text/user-error.ts';

export const HOST = '127.0.0.1';
/** Above the ports that `fetch` blocks, and below the ephemeral range, from which outgoing connections take theirs. */
const LOWEST = 12_000;
const HIGHEST = 32_000;
const MAX_ATTEMPTS = 200;
const CONNECT_TIMEOUT_MS = 500;

/**
 * Returns the first of `count` consecutive free ports. Until this process exits, no other caller on this machine gets
 * them, even while nothing listens on them.
 */
export async function reserveFreePorts(count: number): Promise<number> {
  let problem: string | undefined;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const first = randomInt(LOWEST, HIGHEST - count);
    const ports = Array.from({ length: count }, (_, index) => first + index);
    const locks = ports.map(() => createSocket('udp4').unref());
    const problems = await Promise.all(
      ports.map(async (port, index) => (await lockPort(locks[index]!, port)) ?? findPortProblem(port)),
    );
    problem = problems.find((code) => code !== null);
    if (problem === undefined) return first;
    for (const lock of locks) lock.close();
  }
  throw new UserError(
    `found no ${count} consecutive free ports from ${LOWEST} to ${HIGHEST} (${problem}): check that this process may bind TCP and UDP ports on ${HOST}`,
  );
}

/** Returns the error code that prevents listening on a port; null if the port is free. */
export async function findPortProblem(port: number): Promise<string | null> {
  // On macOS, binding succeeds beside a wildcard listener, such as Docker's, and would take over its local clients.
  return (await findListenError(port)) ?? ((await acceptsConnections(port)) ? 'EADDRINUSE' : null);
}

function acceptsConnections(port: number): Promise<boolean> {
  const socket = connect({ port, host: HOST, timeout: CONNECT_TIMEOUT_MS });
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true));
    for (const event of ['error', 'timeout']) socket.on(event, () => resolve(false));
  }).finally(() => socket.destroy());
}

function findListenError(port: number): Promise<string | null> {
  return new Promise((resolve) => {
    // An accepted connection would prevent the server from closing.
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen(port, HOST, () => server.close(() => resolve(null)));
  });
}

/** Binds the UDP port of the same number as a lock, which the kernel releases however the process exits. */
function lockPort(lock: Socket, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    lock.once('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    lock.bind({ port, address: HOST, exclusive: true }, () => resolve(null));
  });
}
