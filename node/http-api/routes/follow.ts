/**
 * The routes for `quorate follow`, the process that replicates a source cluster to a standby cluster:
 * - `GET /v1/follow` returns the replication state.
 * - `POST /v1/replication` changes that state. `POST /v1/follow` is its older equivalent, from data format 5.
 * - `POST /v1/replay` applies revisions that were read from the source.
 */
import * as z from 'zod';
import type {
  ApiFollow,
  ApiFollowed,
  ApiReplayResponse,
  ApiReplicationChange,
} from '../../../client/api/replication.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { refusalOf } from '../../server/errors/store-errors.ts';
import { etcdClusterId } from '../../store/cluster/index.ts';
import { decodeReplays } from '../../store/codec/index.ts';
import { DamagedRecord, UnknownEntry } from '../../store/commands/index.ts';
import type { Follow } from '../../store/types.ts';
import { withFewIssues } from '../json/list-schema.ts';
import { followedToJson, replicateCommand } from '../json/replication-json.ts';
import { readBodyAs } from '../server/body.ts';
import { invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import { requestOptions, requestParameters } from '../server/request-options.ts';

const parameters: ReadonlySet<string> = new Set(requestParameters);
const MAX_BODY_BYTES = 32 << 20;

const permission = z.strictObject({
  right: z.enum(['Read', 'Write', 'ReadWrite']),
  key: z.base64(),
  rangeEnd: z.base64().nullable(),
});
const user = z.strictObject({
  name: z.string().min(1),
  passwordHash: z.string().nullable(),
  roles: withFewIssues(z.array(z.string())),
  changedAt: z.int(),
});
const role = z.strictObject({ name: z.string().min(1), permissions: withFewIssues(z.array(permission)) });
const auth = z.strictObject({
  isEnabled: z.boolean(),
  revision: z.int().positive(),
  tokenKey: z.string(),
  users: withFewIssues(z.array(user)),
  roles: withFewIssues(z.array(role)),
});
const clusterId = z.string().regex(/^[0-9a-f]{16}$/, 'must be the ID of a cluster, 16 hexadecimal digits');
const count = z.int().nonnegative();
const text = z.string().max(1000);
const change = <K extends string, S extends z.ZodRawShape>(kind: K, shape: S) =>
  z.strictObject({ kind: z.literal(kind), ...shape });
const changeSchema: z.ZodType<ApiReplicationChange> = z.discriminatedUnion('kind', [
  change('Attach', { source: clusterId, epoch: count }),
  change('Heartbeat', { epoch: count }),
  change('Resume', { epoch: count }),
  change('TrustProcess', { epoch: count, process: text }),
  change('Synced', { epoch: count, revision: count, age_ms: count }),
  change('Diverge', { epoch: count, reason: text }),
  change('SetUsers', { epoch: count, previous: count, auth }),
  change('StageDeletes', { epoch: count, revision: count, keys: withFewIssues(z.array(z.base64().min(1))) }),
  change('Promote', { epoch: count, revision: count }),
  change('Report', { problem: text }),
  change('AllowRecopy', {}),
  change('FailOver', { source: clusterId.nullable(), incomplete: z.boolean() }),
  change('Fence', { cluster: clusterId, successor: clusterId, attempt: count }),
  change('Unfence', { successor: clusterId, attempt: count }),
]);
const followSchema: z.ZodType<ApiFollow> = z.strictObject({
  source: clusterId.nullable(),
  revision: z.int().nonnegative().nullable(),
  may_lack: z.boolean().optional(),
  auth: auth.nullable().optional(),
});

export async function followed(exchange: Exchange): Promise<void> {
  const options = requestOptions(exchange.query(parameters), exchange);
  await exchange.api.member.readBarrier(options);
  exchange.json(200, followedBy(exchange));
}

export async function follow(exchange: Exchange): Promise<void> {
  const options = requestOptions(exchange.query(parameters), exchange);
  const body = await readBodyAs(exchange, followSchema);
  const { source, revision, may_lack: mayLack = false } = body;
  const command: Follow = { kind: 'Follow', source, revision, mayLack, auth: body.auth ?? null };
  const { member } = exchange;
  if (source === etcdClusterId(exchange.api.member.position())) throw invalid('a cluster cannot follow itself');
  const result = await member.perform('propose', command, options);
  if (result.kind === 'Failed') throw refusalOf(result);
  if (result.kind !== 'Follow') throw new Error(`unexpected result ${result.kind} for a Follow command`);
  exchange.json(200, { ...followedBy(exchange), source, revision: result.revision });
}

export async function changeReplication(exchange: Exchange): Promise<void> {
  const { member } = exchange;
  const options = requestOptions(exchange.query(parameters), exchange);
  const body = await readBodyAs(exchange, changeSchema, undefined, MAX_BODY_BYTES);
  const other = body.kind === 'Attach' ? body.source : body.kind === 'Fence' ? body.successor : null;
  if (other === etcdClusterId(exchange.api.member.position())) throw invalid('a cluster cannot follow itself');
  // A fence makes a cluster reject writes, so it must not reach the wrong cluster.
  if (body.kind === 'Fence' && body.cluster !== etcdClusterId(exchange.api.member.position())) {
    throw new RequestError('follower', `this is not cluster ${body.cluster}: it was not fenced`);
  }
  const command = replicateCommand(body, Date.now());
  const result = await member.perform('propose', command, options);
  if (result.kind === 'Failed') throw refusalOf(result);
  exchange.json(200, followedBy(exchange));
}

export async function replay(exchange: Exchange): Promise<void> {
  const { member } = exchange;
  const options = requestOptions(exchange.query(parameters), exchange);
  const replays = replaysIn(await exchange.readBody(MAX_BODY_BYTES), exchange);
  const results = await Promise.all(replays.map((command) => member.perform('propose', command, options)));
  for (const result of results) if (result.kind === 'Failed') throw refusalOf(result);
  const last = results.at(-1)!;
  if (last.kind !== 'Follow') throw new Error(`unexpected result ${last.kind} for a Replay command`);
  const response: ApiReplayResponse = { revision: last.revision };
  exchange.json(200, response);
}

function followedBy({ api: { member } }: Exchange): ApiFollowed {
  return followedToJson({ ...member.position(), replication: member.replication(), auth: member.auth() });
}

function replaysIn(body: Buffer, { clientRequest }: Exchange): ReturnType<typeof decodeReplays> {
  try {
    const replays = decodeReplays(body, (bytes) => clientRequest.hold(bytes));
    if (replays.length > 0) return replays;
  } catch (error) {
    if (!(error instanceof DamagedRecord || error instanceof UnknownEntry)) throw error;
  }
  throw invalid('the body must have revisions to replay, as quorate follow sends them');
}
