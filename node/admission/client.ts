/**
 * The units of fairness. A client is one connection. Its host is its IP address, so that a program gains no advantage
 * over other hosts by opening more connections.
 */

/** The resources that have a `SharedLimit`. */
export type Resource = 'memory' | 'bodies' | 'watches' | 'calls' | 'httpRequests' | 'eventStreams' | 'bridges';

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
  /**
   * Handles an unexpected error in the code that serves this connection: closes the connection, which frees all that it
   * holds, and reports the error. Never pass it an error of Raft, the log or the store, which must stop the member.
   */
  readonly contain: (error: unknown) => void;
  readonly usage: Usage = noUsage();
  /** The user of the latest authenticated request. */
  user: string | null = null;
  /** Whether the client has acted as an administrator. Such a guest is disconnected last (clients.ts). */
  isAdministrator = false;
  /** Until when the connection has kept up with sending its large bodies (upload.ts). */
  uploadDueMs = 0;
  /** When the latest request arrived or was served. */
  lastActiveMs: number;
  /** The completed requests and lease renewals. Streams do not count, because leaked connections keep opening them. */
  servedCount = 0;
  /** When `servedCount` last grew, or else when the client connected. */
  lastServedMs: number;

  constructor(
    id: number,
    address: string,
    host: Host,
    nowMs: number,
    disconnect: () => void,
    report: (error: unknown) => void = throwUncaught,
  ) {
    this.id = id;
    this.address = address;
    this.host = host;
    this.connectedMs = nowMs;
    this.lastActiveMs = nowMs;
    this.lastServedMs = nowMs;
    this.disconnect = disconnect;
    this.contain = (error) => {
      disconnect();
      report(error);
    };
  }

  /** Wraps a callback that serves this connection, so that its errors go to `contain`. */
  guard<Args extends unknown[]>(callback: (...args: Args) => void): (...args: Args) => void {
    return (...args) => {
      try {
        callback(...args);
      } catch (error) {
        this.contain(error);
      }
    };
  }

  noteServed(nowMs: number): void {
    this.servedCount += 1;
    this.lastServedMs = nowMs;
    this.lastActiveMs = nowMs;
  }

  /** The number of open requests and streams. */
  get requestCount(): number {
    const { calls, httpRequests, eventStreams } = this.usage;
    return calls + httpRequests + eventStreams;
  }
}

/** Throws outside the caller's stack, where no `catch` can hide the error. */
export function throwUncaught(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}

function noUsage(): Usage {
  return { memory: 0, bodies: 0, watches: 0, calls: 0, httpRequests: 0, eventStreams: 0, bridges: 0 };
}
