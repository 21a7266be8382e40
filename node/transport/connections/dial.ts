/** Makes one attempt to connect to a peer and complete the handshake. */
import { connect, isIP, type LookupFunction, type Socket } from 'node:net';
import { parseAddress } from '../address.ts';
import type { TcpNetworkOptions } from '../options.ts';
import type { Expected, Hello, Peer, RefusedHandshake } from '../types.ts';
import { FrameType } from '../wire/frame-types.ts';
import { type Purpose, readRefused, readWelcome, writeOpening } from '../wire/handshake-frames.ts';
import { ProtocolError } from '../wire/protocol-error.ts';
import { Connection, type ConnectionEnd } from './connection.ts';
import { refuseResponder } from './handshake.ts';

export type DialHandler = {
  /**
   * The handshake succeeded. Replace the connection's handler synchronously, because the same packet may hold more
   * frames.
   */
  connected(connection: Connection, hello: Hello): void;
  /** @param wasReached whether anything listened at the address */
  failed(reason: string, refusal: RefusedHandshake | null, wasReached: boolean): void;
};

export type DialAttempt = {
  cancel(): void;
  /** Whether TCP is still connecting, in which case the peer does not notice a cancellation. */
  readonly isConnecting: boolean;
};

/**
 * The TCP connect timeout. While a deleted pod's name still resolves to its old address, packets to it get no response.
 * A lookup that outlasts it serves a later attempt (runtime/dns-fallback.ts).
 */
const CONNECT_TIMEOUT_MS = 2000;

/**
 * Dials a peer. Calls exactly one of the handler's two methods, unless canceled first.
 *
 * @param calledFrom an IP address to use instead of resolving the peer's host name
 */
export function dial(
  options: TcpNetworkOptions,
  own: Hello,
  peer: Peer & Expected,
  purpose: Purpose,
  handler: DialHandler,
  calledFrom: string | null = null,
): DialAttempt {
  const { address, otherAddresses: _, usesTls, ...expected } = peer;
  let isFinished = false;
  let wasReached = false;
  let isResolving = false;
  let socket: Socket | null = null;
  const timer = options.clock.after(options.handshakeTimeoutMs, () => {
    fail(`no handshake within ${options.handshakeTimeoutMs} ms`);
  });
  const connectTimer = options.clock.after(CONNECT_TIMEOUT_MS, () => {
    if (isResolving) fail(`the DNS lookup of ${address} takes more than ${CONNECT_TIMEOUT_MS} ms`);
    else if (socket?.connecting === true) fail(`no connection within ${CONNECT_TIMEOUT_MS} ms`);
  });
  const tryFinish = (): boolean => {
    if (isFinished) return false;
    isFinished = true;
    timer.cancel();
    connectTimer.cancel();
    return true;
  };
  const fail = (reason: string, refusal: RefusedHandshake | null = null): void => {
    if (!tryFinish()) return;
    if (refusal === null) socket?.destroy();
    handler.failed(reason, refusal, wasReached);
  };
  const greet = (): void => {
    if (isFinished || socket === null) return;
    const connection = new Connection(socket, options.clock, options.maxFrameBytes, {
      frame: (body) => {
        if (body[0] === FrameType.Refused) {
          const refusal = readRefused(body);
          connection.closeWithoutGoodbye();
          fail(refusal.message, refusal);
          return;
        }
        if (body[0] !== FrameType.Welcome)
          throw new ProtocolError(`a frame of type ${body[0]} came before the welcome`);
        const hello = readWelcome(body);
        const refusal = refuseResponder(own, expected, hello);
        if (refusal !== null) {
          connection.close({ reason: refusal.message, refusal });
          fail(refusal.message, refusal);
          return;
        }
        if (tryFinish()) handler.connected(connection, hello);
      },
      ended: (end: ConnectionEnd) => fail(end.reason, end.refusal),
    });
    writeOpening(connection.writer, { purpose, hello: own, expected });
    connection.flushSoon();
  };
  try {
    socket = openSocket(options, address, calledFrom, greet, usesTls);
    isResolving = !options.usesUnixSockets && calledFrom === null && isIP(parseAddress(address).host) === 0;
    socket.once('lookup', () => {
      isResolving = false;
    });
    socket.once('connect', () => {
      wasReached = true;
    });
    socket.on('error', (error) => fail(describeDialError(error)));
  } catch (error) {
    // Report this failure asynchronously like all others, because the caller does not have our return value yet.
    queueMicrotask(() => fail(describeDialError(error)));
  }
  return {
    cancel: () => {
      if (tryFinish()) socket?.destroy();
    },
    get isConnecting() {
      return !isFinished && socket?.connecting === true;
    },
  };
}

/** Resolves the name on every attempt, because a rescheduled pod keeps its name but changes its address. */
export function openSocket(
  options: TcpNetworkOptions,
  address: string,
  calledFrom: string | null,
  connected: () => void,
  usesTls: boolean = !options.isPlaintext,
): Socket {
  // Keep the peer's name as the host even if an IP address is given, because its certificate is verified against that
  // name. etcd names a Unix socket HOST:PORT for the same purpose.
  const target = options.usesUnixSockets
    ? { path: address, host: address.startsWith('/') ? 'localhost' : parseAddress(address, 0).host }
    : {
        ...parseAddress(address),
        noDelay: true,
        localAddress: options.sourceAddress,
        ...(calledFrom === null ? {} : { lookup: lookupAs(calledFrom) }),
      };
  return options.tls !== null && usesTls ? options.tls.connect(target, connected) : connect(target, connected);
}

function lookupAs(address: string): LookupFunction {
  const family = isIP(address);
  return (_host, { all }, callback) =>
    all === true ? callback(null, [{ address, family }]) : callback(null, address, family);
}

export function describeDialError(error: unknown): string {
  // A name with several addresses fails with an AggregateError, whose own message is empty.
  if (error instanceof AggregateError) return error.errors.map(describeDialError).join('; ');
  return error instanceof Error ? error.message : String(error);
}
