/** The connection pool of `node:http`, with the connect timeout of `fetch`. */
import type { Agent, AgentOptions } from 'node:http';
import type { Socket } from 'node:net';

const CONNECT_TIMEOUT_MS = 10_000;

/** An idle connection does not keep the process alive. */
export const AGENT_OPTIONS: AgentOptions = {
  keepAlive: true,
  // The idle timeout, unless the server announces a shorter one. Load balancers commonly close after a minute.
  timeout: 30_000,
  // The delay of TCP keepalive. With the default of one second, a short network outage would break the connections.
  keepAliveMsecs: 60_000,
  // Otherwise each burst of more than 256 calls would open connections again.
  maxFreeSockets: Number.POSITIVE_INFINITY,
};

/** Makes the connections of `agent` fail unless they emit `readyEvent` in time. Before that, no request is sent. */
export function withConnectTimeout<T extends Agent>(agent: T, readyEvent: 'connect' | 'secureConnect'): T {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, callback) => {
    const socket = connect(options, callback) as Socket | undefined;
    if (socket !== undefined) limitWait(socket, readyEvent);
    return socket;
  };
  return agent;
}

const connecting = new WeakSet<Socket>();

/** Whether a request cannot have been sent on this socket yet. Null: the agent has not assigned one. */
export function isUnconnected(socket: Socket | null): boolean {
  return socket === null || connecting.has(socket);
}

function limitWait(socket: Socket, readyEvent: string): void {
  // The error means "not sent", so it must not depend on `clearTimeout`, which an application's tests may have replaced.
  connecting.add(socket);
  const timer = setTimeout(() => {
    if (connecting.has(socket))
      socket.destroy(Object.assign(new Error('connection timed out'), { code: 'UND_ERR_CONNECT_TIMEOUT' }));
  }, CONNECT_TIMEOUT_MS);
  socket.once(readyEvent, () => connecting.delete(socket));
  for (const event of [readyEvent, 'close']) socket.once(event, () => clearTimeout(timer));
}
