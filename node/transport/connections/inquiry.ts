/**
 * Inquiries: one JSON question and one JSON answer over a peer connection, without a handshake. A member that has no
 * cluster yet uses them to bootstrap or join when it knows only peer addresses.
 */
import type { Socket } from 'node:net';
import type { TcpNetworkOptions } from '../options.ts';
import { BodyReader } from '../wire/body-reader.ts';
import { FrameType } from '../wire/frame-types.ts';
import { jsonText, readJson } from '../wire/json-frame.ts';
import { ProtocolError } from '../wire/protocol-error.ts';
import { Connection } from './connection.ts';
import { describeDialError, openSocket } from './dial.ts';

export type InquiryOutcome =
  | { readonly kind: 'Answered'; readonly response: unknown }
  | { readonly kind: 'Etcd' }
  | { readonly kind: 'Failed'; readonly reason: string };

/** Asks the member at a peer address. Never rejects. */
export async function inquire(options: TcpNetworkOptions, address: string, question: unknown): Promise<InquiryOutcome> {
  let isHttp = false;
  const outcome = await exchange(options, address, (socket, settle) => {
    socket.once('data', (chunk: Buffer) => {
      isHttp = chunk.toString('latin1', 0, 5) === 'HTTP/';
    });
    const connection = new Connection(socket, options.clock, options.maxFrameBytes, {
      frame: (body) => {
        if (body[0] !== FrameType.Reply) throw new ProtocolError(`a frame of type ${body[0]} came before the answer`);
        settle({ kind: 'Answered', response: readJson(new BodyReader(body)) });
      },
      ended: ({ reason }) => settle({ kind: 'Failed', reason }),
    });
    // The line break makes an HTTP server respond at once, instead of waiting for the rest of a request line.
    write(connection, FrameType.Inquiry, `${jsonText(question)}\n`);
    connection.flushSoon();
  });
  return isHttp ? identifyHttpServer(options, address) : outcome;
}

/** Sends the answer to an inquiry, and closes the connection. */
export function sendReply(connection: Connection, response: unknown): void {
  write(connection, FrameType.Reply, jsonText(response));
  connection.closeWithoutGoodbye();
}

/** Whether the first bytes on a connection are a request of etcd's peer protocol. */
export function isFromEtcdPeer(chunk: Buffer): boolean {
  return /^(?:GET|POST) \/(?:raft|members)\b/.test(chunk.toString('latin1', 0, 16));
}

/** Checks whether an HTTP server is etcd. Only etcd's peer port serves `/members` with a cluster ID in the headers. */
function identifyHttpServer(options: TcpNetworkOptions, address: string): Promise<InquiryOutcome> {
  return exchange(options, address, (socket, settle) => {
    const other = { kind: 'Failed', reason: 'it is an HTTP server, not the peer port of a member' } as const;
    socket.once('data', (chunk: Buffer) => {
      settle(/^x-etcd-cluster-id:/im.test(chunk.toString('latin1')) ? { kind: 'Etcd' } : other);
    });
    socket.once('close', () => settle(other));
    socket.write(`GET /members HTTP/1.0\r\nHost: ${address}\r\n\r\n`);
  });
}

/** Runs `talk` on a new connection, which is closed after the first outcome or the handshake timeout. */
async function exchange(
  options: TcpNetworkOptions,
  address: string,
  talk: (socket: Socket, settle: (outcome: InquiryOutcome) => void) => void,
): Promise<InquiryOutcome> {
  const { promise, resolve } = Promise.withResolvers<InquiryOutcome>();
  const fail = (error: unknown): void => resolve({ kind: 'Failed', reason: describeDialError(error) });
  const { clock, handshakeTimeoutMs } = options;
  const timer = clock.after(handshakeTimeoutMs, () => fail(`no response within ${handshakeTimeoutMs} ms`));
  try {
    const socket: Socket = openSocket(
      options,
      address,
      null,
      () => talk(socket, resolve),
      options.inquiresWithTls?.get(address),
    );
    socket.on('error', fail);
    void promise.then(() => socket.destroy());
  } catch (error) {
    fail(error);
  }
  return promise.finally(() => timer.cancel());
}

function write({ writer }: Connection, type: FrameType, json: string): void {
  writer.begin(type);
  writer.text(json);
  writer.end();
}
