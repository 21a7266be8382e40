/** Sends a put over the etcd API, for open-loop measurements in which no write waits for the previous one. */
import { etcdMethod, type GrpcConnection } from '../../standby/grpc/grpc-connection.ts';

const PUT = etcdMethod('KV/Put', 'Put');
const VALUE = Buffer.alloc(256, 'v');
const TIMEOUT_MS = 60_000;

export function sendPut(connection: GrpcConnection, key: string, responded: (isAcknowledged: boolean) => void): void {
  connection.callUndecoded(PUT, { key: Buffer.from(key), value: VALUE }, {}, TIMEOUT_MS).then(
    () => responded(true),
    () => responded(false),
  );
}
