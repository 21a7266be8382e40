/**
 * The units of fairness. A client is one connection. Its host is its IP address, so that a program gains no advantage
 * over other hosts by opening more connections.
 */

/** The resources that have a `SharedLimit`. */
export type Resource = 'memory' | 'bodies' | 'watches' | 'calls' | 'httpRequests' | 'eventStreams';

type Usage = Record<Resource, number>;

export class Host {
  readonly address: string;
  readonly clients: Set<Client> = new Set();
  readonly usage: Usage = noUsage();

  constructor(address: string) {
    this.address = address;
  }
}

export class Client {
  /** Unique within this process. */
  readonly id: number;
  /** The IP address and port. */
  readonly address: string;
  readonly host: Host;
  readonly connectedMs: number;
  readonly disconnect: () => void;
  readonly usage: Usage = noUsage();
  /** The user of the latest authenticated request. */
  user: string | null = null;
  /** Whether the client has acted as an administrator. Such a guest is disconnected last (clients.ts). */
  isAdministrator = false;
  /** Until when the connection has kept up with sending its large bodies (upload.ts). */
  uploadDueMs = 0;
  /** When the latest request arrived. */
  lastActiveMs: number;

  constructor(id: number, address: string, host: Host, nowMs: number, disconnect: () => void) {
    this.id = id;
    this.address = address;
    this.host = host;
    this.connectedMs = nowMs;
    this.lastActiveMs = nowMs;
    this.disconnect = disconnect;
  }

  /** The number of open requests and streams. */
  get requestCount(): number {
    const { calls, httpRequests, eventStreams } = this.usage;
    return calls + httpRequests + eventStreams;
  }
}

function noUsage(): Usage {
  return { memory: 0, bodies: 0, watches: 0, calls: 0, httpRequests: 0, eventStreams: 0 };
}
