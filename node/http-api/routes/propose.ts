/** Proposes a command with the request's options, and throws if the store rejects it. */

import { RETRY_AGE_HEADER } from '../../../client/api/headers.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { RequestOptions } from '../../server/api/types.ts';
import { refusalOf } from '../../server/errors/store-errors.ts';
import { dependencyOfCommand } from '../../store/cluster/index.ts';
import { isStandby, wasStandbySince } from '../../store/commands/index.ts';
import type { EncodeItems } from '../../store/read/index.ts';
import type { Command, Failed, Result } from '../../store/types.ts';
import type { Call } from '../server/call.ts';
import { ClientGone, invalid } from '../server/errors.ts';
import type { Query } from '../server/query.ts';
import { pollSockets } from '../server/recent-promotion.ts';
import { writeOptions } from '../server/request-options.ts';

/** Allows for the retry's time in transit, and for differences between the members' clocks. */
const RETRY_MARGIN_MS = 10_000;

export async function propose(
  call: Call,
  command: Command,
  query: Query,
  body: Buffer | null,
  encode?: EncodeItems,
): Promise<Exclude<Result, Failed>> {
  const { method, headers } = call.request;
  const key = headers['idempotency-key']?.toString();
  const [ifMatch, ifNoneMatch] = [headers['if-match'], headers['if-none-match']];
  const isWanted = (): boolean => call.isWanted;
  const { member, recentPromotion } = call.api;
  // This attempt may be delayed while its retry succeeds on the primary. It must not succeed too, after a promotion that
  // this member has yet to apply, so it only looks up a stored response.
  const wasReadOnly = key !== undefined && member.unavailableError(dependencyOfCommand(command)) !== null;
  if (key !== undefined && recentPromotion.isRecent(member.replication())) {
    await pollSockets();
    // The response learns of a closed connection only some iterations later.
    if (!call.isWanted || call.request.socket.readableEnded) throw new ClientGone();
  }
  const proposeAs = async (path: string): Promise<Exclude<Result, Failed>> => {
    const options = writeOptions(key, { method: method!, path, query, ifMatch, ifNoneMatch, body }, call);
    const isUnsafe = headers[RETRY_AGE_HEADER] !== undefined && (await mayRepeatSourceWrite(call, command, options));
    const isLookup = isUnsafe || wasReadOnly;
    const result = await call.member.perform('propose', command, { ...options, isWanted, encode, isLookup });
    if (result.kind !== 'Failed') return result;
    if (!isLookup || result.code !== 'invalid_request') throw refusalOf(result);
    if (!isUnsafe) throw new RequestError('not_ready', 'this cluster has only just begun to accept writes: try again');
    throw new RequestError(
      'retry_unsafe',
      "an earlier attempt of this write may have been applied by this cluster's source: read the current state before you repeat the write",
    );
  };
  try {
    return await proposeAs(call.path);
  } catch (error) {
    if (!(error instanceof RequestError) || error.code !== 'idempotency_key_reused') throw error;
    // A proxy may decode parts of a path, such as `%3A`, but not inside a batch, where the first attempt may have been.
    const encodedPath = encodeFully(call.path);
    if (encodedPath === call.path) throw error;
    return proposeAs(encodedPath);
  }
}

/** Encodes the characters that a path may contain either way, as `encodeURIComponent` does. */
function encodeFully(path: string): string {
  return path.replace(/[^%/]/g, encodeURIComponent);
}

/**
 * A standby copies its source's writes, but not their stored responses, so it would apply such a write again.
 *
 * @throws RequestError `follower` on a standby, which may be promoted before it applies a proposal
 */
async function mayRepeatSourceWrite(
  { api: { member }, request }: Call,
  command: Command,
  options: RequestOptions,
): Promise<boolean> {
  const age = String(request.headers[RETRY_AGE_HEADER]);
  if (!/^\d+$/.test(age)) throw invalid(`${RETRY_AGE_HEADER} must be a whole number of milliseconds`);
  const firstAttemptMs = Date.now() - Number(age) - RETRY_MARGIN_MS;
  // A lagging member may not know that its cluster has been a standby.
  await member.readBarrier(options);
  const replication = member.replication();
  const refusal = isStandby(replication) ? member.unavailableError(dependencyOfCommand(command)) : null;
  if (refusal !== null) throw refusal;
  return wasStandbySince(replication, firstAttemptMs);
}
