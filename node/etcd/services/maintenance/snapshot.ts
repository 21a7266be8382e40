/**
 * `Maintenance.Snapshot`: streams a snapshot in etcd's format, for use with etcd's tools
 * (node/migration/snapshot-file/to-etcd.ts).
 */

import { pacedChunks } from '../../../server/reads/paced-encoding.ts';
import type { EtcdContext } from '../../context.ts';
import type { Call } from '../../grpc/call.ts';
import type { Send } from '../../grpc/method.ts';
import { Code, GrpcError } from '../../grpc/status.ts';
import { type HeaderMessage, headerMessage } from '../../proto/header.ts';
import { reflected } from '../../proto/reflected.ts';

export const snapshotResponse = reflected<SnapshotResponse>('etcdserverpb.SnapshotResponse');

type SnapshotResponse = {
  readonly header: HeaderMessage;
  /** A lower bound on the number of bytes that follow. Clients may stop reading at 0, so only the last message has it. */
  readonly remaining_bytes: number;
  readonly blob: Buffer;
  readonly version: string;
};

/** Maximum snapshot bytes per message. Clients accept at most 4 MiB by default, and a single value can be larger. */
const MAX_BLOB_BYTES = 1 << 20;
/** The file ends with its SHA-256, which is the only piece of this size. */
const CHECKSUM_BYTES = 32;

export function snapshot(etcd: EtcdContext, call: Call, send: Send<SnapshotResponse>): Promise<void> {
  return call.request.runIn(etcd.member.admission.snapshots, () => sendSnapshot(etcd, call, send));
}

async function sendSnapshot(etcd: EtcdContext, call: Call, send: Send<SnapshotResponse>): Promise<void> {
  const source = await etcd.memberOf(call).perform('openSnapshot');
  try {
    const header = headerMessage(etcd.header(source.header.revision));
    const common = { header, version: etcd.storageVersion };
    for await (const piece of pacedChunks(etcd.etcdSnapshotOf(source.rows), call.request)) {
      if (call.isOver) return;
      const laterBytes = piece.length === CHECKSUM_BYTES ? 0 : CHECKSUM_BYTES;
      for (let at = 0; at < piece.length; at += MAX_BLOB_BYTES) {
        if (call.isOver) return;
        const blob = piece.subarray(at, at + MAX_BLOB_BYTES);
        const drained = send({ ...common, remaining_bytes: piece.length - at - blob.length + laterBytes, blob });
        if (drained !== undefined) await inTime(drained, etcd.limits.maxStallMs);
      }
    }
  } finally {
    await source.close();
  }
}

/** Times out a stalled client, because an open snapshot pins old data in the store. */
async function inTime(drained: Promise<void>, maxStallMs: number): Promise<void> {
  const { promise: stalled, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => reject(new GrpcError(Code.DeadlineExceeded, `the client read no data for ${maxStallMs / 1000} s`)),
    maxStallMs,
  );
  await Promise.race([drained, stalled]).finally(() => clearTimeout(timer));
}
