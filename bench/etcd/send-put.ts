/** Sends a put over the etcd API, for open-loop measurements in which no write waits for the previous one. */
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import { frame } from '../../node/etcd/testing/grpc-client.ts';

const VALUE = Buffer.alloc(256, 'v');

/** @param answered not called if the connection breaks first */
export function sendPut(session: ClientHttp2Session, key: string, answered: (isAcknowledged: boolean) => void): void {
  const stream = session.request({
    ':method': 'POST',
    ':path': '/etcdserverpb.KV/Put',
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  const look = ({ 'grpc-status': status }: IncomingHttpHeaders): void => {
    if (status !== undefined) answered(status === '0');
  };
  // An error status may already arrive in the headers.
  stream.on('response', look);
  stream.on('trailers', look);
  stream.on('error', () => {});
  stream.resume();
  stream.end(frame('etcdserverpb.PutRequest', { key: Buffer.from(key), value: VALUE }));
}
