import type { EventEmitter } from 'node:events';
import { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Clients } from '../../admission/clients.ts';
import { clientConnectionOf } from '../../http2/port-sharing.ts';

/**
 * Passes an error in any listener of the server to `Client.contain`, if the event concerns one connection. This covers
 * certificate checks, upgrades and the start of each request. The event's remaining listeners do not run, so a
 * connection whose check has thrown is never served.
 */
export function containErrors(server: EventEmitter, clients: Clients): void {
  const emit = server.emit.bind(server);
  server.emit = (event: string | symbol, ...args: unknown[]): boolean => {
    try {
      return emit(event, ...args);
    } catch (error) {
      const socket = args.map(socketOf).find((one) => one !== null);
      if (socket === undefined) throw error;
      clients.of(clientConnectionOf({ socket })).contain(error);
      return true;
    }
  };
}

function socketOf(argument: unknown): Socket | null {
  if (argument instanceof IncomingMessage) return argument.socket;
  return argument instanceof Duplex ? (argument as Socket) : null;
}
