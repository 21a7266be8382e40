/**
 * Passes the JSON gateway's WebSocket handshakes to the ordinary request listener, so that the port's access rules and
 * scheduling apply to them. The listener either responds, or takes over the request's socket.
 */
import { IncomingMessage, Server, type ServerOptions, ServerResponse } from 'node:http';

const GATEWAY_URL = /^\/v3(?:beta)?\//;

function isWebSocketHandshake({ method, url, headers }: IncomingMessage): boolean {
  return (
    method === 'GET' &&
    headers.upgrade?.toLowerCase() === 'websocket' &&
    GATEWAY_URL.test(url!) &&
    headers['transfer-encoding'] === undefined &&
    Number(headers['content-length'] ?? 0) === 0
  );
}

/** Not a private field, because the constructor of `IncomingMessage` already sets `upgrade`. */
const upgradeOffers = new WeakSet<IncomingMessage>();

/**
 * Replaces `shouldUpgradeCallback` before Node.js 24.9. Those versions pass every request whose `upgrade` property is
 * true to the `upgrade` listener, without its body.
 */
class SelectiveUpgradeRequest extends IncomingMessage {
  get upgrade(): boolean {
    return upgradeOffers.has(this) && (this.method === 'CONNECT' || isWebSocketHandshake(this));
  }

  set upgrade(isOffered: boolean | null) {
    if (isOffered) upgradeOffers.add(this);
  }
}

/** Makes a server upgrade only WebSocket handshakes. Other offers, such as Java's `h2c`, remain ordinary requests. */
export const upgradeOptions: Pick<ServerOptions, 'shouldUpgradeCallback' | 'IncomingMessage'> =
  'shouldUpgradeCallback' in new Server()
    ? { shouldUpgradeCallback: isWebSocketHandshake }
    : { IncomingMessage: SelectiveUpgradeRequest };

const upgradable = new WeakSet<IncomingMessage>();

/** Whether Node's HTTP parser has released the request's socket. */
export function isUpgradable(request: IncomingMessage): boolean {
  return upgradable.has(request);
}

/** @param server created with `upgradeOptions` */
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
