/**
 * Passes the JSON gateway's WebSocket handshakes to the ordinary request listener, so that the port's access rules and
 * scheduling apply to them. The listener either responds, or takes over the request's socket.
 */
import { type IncomingMessage, type Server, ServerResponse } from 'node:http';

const GATEWAY_URL = /^\/v3(?:beta)?\//;

/** The only requests to upgrade. Other offers, such as Java's `h2c`, remain ordinary requests. */
export function isWebSocketHandshake({ method, url, headers }: IncomingMessage): boolean {
  return (
    method === 'GET' &&
    headers.upgrade?.toLowerCase() === 'websocket' &&
    GATEWAY_URL.test(url!) &&
    headers['transfer-encoding'] === undefined &&
    Number(headers['content-length'] ?? 0) === 0
  );
}

const upgradable = new WeakSet<IncomingMessage>();

/** Whether Node's HTTP parser has released the request's socket. */
export function isUpgradable(request: IncomingMessage): boolean {
  return upgradable.has(request);
}

/** @param server created with `isWebSocketHandshake` as its `shouldUpgradeCallback` */
export function emitHandshakesAsRequests(server: Server): void {
  server.on('upgrade', (request, _socket, head) => {
    const { socket } = request;
    // A 'close' event follows every error, and closes the response.
    socket.on('error', () => {});
    socket.unshift(head);
    const response = new ServerResponse(request);
    try {
      response.assignSocket(socket);
    } catch {
      // The handshake was pipelined behind a request that is still being served.
      return void socket.destroy();
    }
    response.shouldKeepAlive = false;
    response.once('finish', () => socket.destroySoon());
    upgradable.add(request);
    server.emit('request', request, response);
  });
}
