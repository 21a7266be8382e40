/**
 * `POST /v1/compact` and `POST /v1/raise-revision` compact history, `GET /v1/snapshot` streams a consistent backup, and
 * `GET /v1/hash` returns the hash for verifying a backup.
 */

import type { ApiCompactResponse, ApiHash } from '../../../client/api/keys.ts';
import type { SnapshotSource } from '../../data-directory/types.ts';
import { pacedChunks } from '../../server/reads/paced-encoding.ts';
import { objectOf } from '../json/json-object.ts';
import { readJson } from '../server/body.ts';
import { sendBytes } from '../server/byte-stream.ts';
import { ClientGone, invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import { readOptions, readParameters, requestParameters } from '../server/request-options.ts';
import { propose } from './propose.ts';

const compactParameters: ReadonlySet<string> = new Set(requestParameters);
const hashParameters: ReadonlySet<string> = new Set(['revision']);
const snapshotParameters: ReadonlySet<string> = new Set(['format', ...readParameters]);

export function compact(exchange: Exchange): Promise<void> {
  return proposeCompaction(exchange, 'Compact');
}

export function raiseRevision(exchange: Exchange): Promise<void> {
  return proposeCompaction(exchange, 'RaiseRevision');
}

async function proposeCompaction(exchange: Exchange, kind: 'Compact' | 'RaiseRevision'): Promise<void> {
  const query = exchange.query(compactParameters);
  const { body, decoded: revision } = await readJson(exchange, decodeRevision);
  const result = await propose(exchange, { kind, revision }, query, body);
  if (result.kind !== 'Compact') throw new Error(`unexpected result ${result.kind} for a compaction`);
  const reply: ApiCompactResponse = { revision: result.revision, compacted_revision: result.compactedRevision };
  exchange.json(200, reply);
}

function decodeRevision(json: unknown): number {
  const fields = objectOf(json, 'body');
  fields.allow('body', ['revision']);
  const revision = fields.count('revision', 'body');
  if (revision === null || revision === 0) throw invalid('body.revision must be a positive integer');
  return revision;
}

export async function hash(exchange: Exchange): Promise<void> {
  const revision = exchange.query(hashParameters).integer('revision', 1);
  if (revision === null) throw invalid("'revision' is missing: specify the revision at which to hash the keys");
  const { api, member, clientRequest } = exchange;
  const agreed = await clientRequest.runIn(api.member.admission.quorumHashes, () =>
    member.perform('quorumHash', revision),
  );
  const reply: ApiHash = { revision, hash: agreed };
  exchange.json(200, reply);
}

export async function snapshot(exchange: Exchange): Promise<void> {
  const query = exchange.query(snapshotParameters);
  const options = readOptions(query, exchange);
  const format = query.text('format');
  if (format !== null && format !== 'etcd')
    throw invalid("'format' must be etcd, or omitted for Quorate's own snapshot format");
  const { counts } = exchange.api;
  counts.enterSnapshot();
  try {
    // Require a quorum. Otherwise the backup would miss all writes since the member lost contact with the leader, with
    // no sign that it is stale.
    if (options.consistency === 'linearizable') {
      exchange.api.member.assertHasLeader();
      await exchange.api.member.readBarrier(options);
    }
    const source = await exchange.member.perform('openSnapshot', {
      mayBeOutdated: options.consistency === 'serializable',
    });
    try {
      await sendSnapshot(exchange, source, format === 'etcd');
    } finally {
      await source.close();
    }
  } finally {
    counts.leaveSnapshot();
  }
}

async function sendSnapshot(exchange: Exchange, source: SnapshotSource, isForEtcd: boolean): Promise<void> {
  const { api, request, response } = exchange;
  if (response.destroyed) throw new ClientGone();
  const { clusterId, revision } = source.header;
  exchange.beginStream(200, [
    'Content-Type',
    'application/octet-stream',
    'Content-Disposition',
    `attachment; filename="quorate-${clusterId}-${revision}.${isForEtcd ? 'db' : 'snapshot'}"`,
    'X-Content-Type-Options',
    'nosniff',
  ]);
  if (request.method === 'HEAD') return void response.end();
  const gone = new AbortController();
  response.once('close', () => gone.abort());
  // The request's timeout covers only the time until the response starts.
  exchange.clientRequest.maxQueuedMs = Number.POSITIVE_INFINITY;
  const pieces = isForEtcd ? api.etcdSnapshotOf(source.rows) : source.chunks(0);
  await sendBytes(exchange, pacedChunks(pieces, exchange.clientRequest), gone.signal);
}
