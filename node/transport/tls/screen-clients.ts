/** Checks the clients of a TLS server after their handshake. */
import type { Server, TLSSocket } from 'node:tls';

/** Handles an unexpected error in the check of a caller, or in the listeners that follow it. */
export type ScreeningErrorHandler = (error: unknown, socket: TLSSocket) => void;

/**
 * Hides rejected connections from the server's current 'secureConnection' listeners, and reports them as
 * 'tlsClientError'.
 */
export function screenClients(
  server: Server,
  findProblem: (socket: TLSSocket) => Promise<string | null>,
  onError: ScreeningErrorHandler = rethrow,
): void {
  const listeners = server.listeners('secureConnection');
  server.removeAllListeners('secureConnection');
  server.on('secureConnection', (socket: TLSSocket) => {
    // Until the listeners run, nothing else handles errors.
    socket.on('error', () => socket.destroy());
    findProblem(socket)
      .then((problem) => {
        if (socket.destroyed) return;
        if (problem === null) {
          for (const listener of listeners) listener.call(server, socket);
          return;
        }
        socket.destroy();
        server.emit('tlsClientError', new Error(problem), socket);
      })
      .catch((error: unknown) => onError(error, socket));
  });
}

function rethrow(error: unknown): never {
  throw error;
}
