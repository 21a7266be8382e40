/**
 * `/v1/follow` has this cluster follow another one, or go on by itself, and tells which one it follows. `POST /v1/replay` tells it what
 * that one has done.
 */
import { z } from 'zod';
import type { ApiFollow, ApiFollowed, ApiReplayAnswer } from '../../client/types.ts';
import { refusalOf } from '../server/store-errors.ts';
import { decodeReplays } from '../store/codec/replays-codec.ts';
import { firstFormatOf } from '../store/commands.ts';
import { DamagedRecord, UnknownEntry } from '../store/errors.ts';
import type { Follow } from '../store/types.ts';
import { readBody, readBodyAs } from './body.ts';
import { invalid } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { adminPrivilege } from './propose.ts';
import { requestOptions, requestParameters } from './request-options.ts';

const parameters: ReadonlySet<string> = new Set(requestParameters);
/** One revision may have deleted very many keys, and comes whole: it may take this share of what is kept of all requests. */
const SHARE_OF_BUFFER = 4;

const permission = z.strictObject({
  right: z.enum(['Read', 'Write', 'ReadWrite']),
  key: z.base64(),
  rangeEnd: z.base64().nullable(),
});
const auth = z.strictObject({
  isEnabled: z.boolean(),
  revision: z.int().positive(),
  tokenKey: z.string(),
  users: z.array(
    z.strictObject({
      name: z.string().min(1),
      passwordHash: z.string().nullable(),
      roles: z.array(z.string()),
      changedAt: z.int(),
    }),
  ),
  roles: z.array(z.strictObject({ name: z.string().min(1), permissions: z.array(permission) })),
});
const followSchema: z.ZodType<ApiFollow> = z.strictObject({
  source: z
    .string()
    .regex(/^[0-9a-f]{16}$/, 'must be the id of a cluster, 16 hexadecimal digits')
    .nullable(),
  revision: z.int().nonnegative().nullable(),
  may_lack: z.boolean().optional(),
  auth: auth.nullable().optional(),
});

export async function followed(exchange: Exchange): Promise<void> {
  const options = requestOptions(exchange.query(parameters), exchange.api);
  await exchange.member.readBarrier(options);
  exchange.json(200, followedBy(exchange));
}

export async function follow(exchange: Exchange): Promise<void> {
  const options = requestOptions(exchange.query(parameters), exchange.api);
  const body = await readBodyAs(exchange, followSchema);
  const { source, revision, may_lack: mayLack = false } = body;
  const command: Follow = { kind: 'Follow', source, revision, mayLack, auth: body.auth ?? null };
  const { member } = exchange;
  if (source === member.position().clusterId) throw invalid('a cluster cannot follow itself');
  await member.raiseFormat(firstFormatOf(command), options);
  const result = await member.propose(command, { ...options, ...adminPrivilege(exchange) });
  if (result.kind === 'Failed') throw refusalOf(result);
  if (result.kind !== 'Follow') throw new Error(`a change of what is followed was answered with ${result.kind}`);
  exchange.json(200, { ...followedBy(exchange), source, revision: result.revision });
}

export async function replay(exchange: Exchange): Promise<void> {
  const { api, member } = exchange;
  const asked = requestOptions(exchange.query(parameters), api);
  const replays = replaysIn(await readBody(exchange, api.limits.maxBufferedBytes / SHARE_OF_BUFFER));
  const options = { ...asked, ...adminPrivilege(exchange) };
  const results = await Promise.all(replays.map((command) => member.propose(command, options)));
  for (const result of results) if (result.kind === 'Failed') throw refusalOf(result);
  const last = results.at(-1)!;
  if (last.kind !== 'Follow') throw new Error(`a replay was answered with ${last.kind}`);
  const answer: ApiReplayAnswer = { revision: last.revision };
  exchange.json(200, answer);
}

function followedBy({ member }: Exchange): ApiFollowed {
  const { revision, compactedRevision } = member.position();
  return {
    source: member.followed(),
    revision,
    compacted_revision: compactedRevision,
    auth_revision: member.auth().revision,
  };
}

function replaysIn(body: Buffer): ReturnType<typeof decodeReplays> {
  try {
    const replays = decodeReplays(body);
    if (replays.length > 0) return replays;
  } catch (error) {
    if (!(error instanceof DamagedRecord || error instanceof UnknownEntry)) throw error;
  }
  throw invalid('the body must have revisions to replay, as quorate follow sends them');
}
