/** `GET /v1/top` reports this member's load, `DELETE /v1/top` disconnects a client, and `POST /v1/profile` profiles. */

import type { ApiDisconnected, ApiTop } from '../../../client/api/load.ts';
import { LIMITS } from '../../admission/limit-table.ts';
import { recordCpuProfile } from '../../diagnostics/cpu-profile.ts';
import { describeRequest, isOpenEnded } from '../../diagnostics/describe-request.ts';
import { displayRange, displayUser } from '../../diagnostics/display-text.ts';
import { assertSameOrigin } from '../../http2/same-origin.ts';
import { ClientGone, invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import type { Query } from '../server/query.ts';

const topParameters: ReadonlySet<string> = new Set(['seconds', 'limit', 'depth']);
const disconnectParameters: ReadonlySet<string> = new Set(['client']);
const profileParameters: ReadonlySet<string> = new Set(['seconds']);

const MAX_SECONDS = 60;
const MAX_ROWS = 100;

export async function top(exchange: Exchange): Promise<void> {
  assertMayDiagnose(exchange);
  const query = exchange.query(topParameters);
  const seconds = integerUpTo(query, 'seconds', MAX_SECONDS) ?? 2;
  const limit = integerUpTo(query, 'limit', MAX_ROWS) ?? 10;
  const depth = query.integer('depth', 1) ?? 2;
  const { member, loadSampler } = exchange.api;
  const load = await loadSampler.measure({ depth, limit }, () => waitFor(exchange, seconds));
  const { clients, clock, limits, memory, requests } = member.admission;
  const running = [...requests.values()].filter((request) => !isOpenEnded(request));
  const reply: ApiTop = {
    connections: clients.size,
    memory_bytes: memory.usedBytes,
    memory_budget_bytes: memory.limitBytes,
    limits: [...limits.states.values()].map(({ name, usage, refusedCount, lastRefusedAddress }) => ({
      name,
      unit: LIMITS[name].unit,
      used: usage?.().used ?? null,
      capacity: usage?.().limit ?? null,
      refusals: refusedCount,
      last_refused_client: lastRefusedAddress,
      remedy: LIMITS[name].remedy,
    })),
    ...load,
    running_requests: running.slice(0, limit).map((request) => describeRequest(request, clock.nowMs())),
    lagging_watches: exchange.member.perform('laggingWatches', limit).map((watch) => ({
      client: watch.client.address,
      user: displayUser(watch.client.user),
      ...displayRange(watch.range),
      revisions_behind: watch.revisionsBehind,
    })),
  };
  exchange.json(200, reply);
}

export async function disconnectClient(exchange: Exchange): Promise<void> {
  assertMayDiagnose(exchange);
  const address = exchange.query(disconnectParameters).text('client');
  if (!address) throw invalid("'client' is missing: specify IP:PORT for one connection, or IP for all of a host");
  const { client: caller, user } = exchange.clientRequest;
  const { member, audit } = exchange.api;
  const matches = [...member.admission.clients].filter(
    (client) => client !== caller && (client.address === address || client.host.address === address),
  );
  for (const client of matches) client.disconnect();
  if (matches.length > 0) {
    const by = { by_client: caller.address, by_user: displayUser(user) };
    audit('client_disconnected', { client: address, connections: matches.length, ...by });
  }
  const reply: ApiDisconnected = { disconnected: matches.length };
  exchange.json(200, reply);
}

export async function profile(exchange: Exchange): Promise<void> {
  assertMayDiagnose(exchange);
  const seconds = integerUpTo(exchange.query(profileParameters), 'seconds', MAX_SECONDS) ?? 10;
  const recorded = await recordCpuProfile(() => waitFor(exchange, seconds));
  exchange.member.recheck();
  exchange.json(200, recorded);
}

/** These routes bypass admission and the member's methods, which make the same checks for other routes. */
function assertMayDiagnose(exchange: Exchange): void {
  if (!exchange.isRead) assertSameOrigin(exchange.request.headers);
  // This throws while the member has no store, and so cannot know whether authentication is enabled.
  if (!exchange.member.isAdministrator) exchange.api.member.position();
  exchange.member.require('administer');
}

function integerUpTo(query: Query, name: string, most: number): number | null {
  const value = query.integer(name, 1);
  if (value !== null && value > most) throw invalid(`'${name}' is '${value}'; it must be at most ${most}`);
  return value;
}

/** @throws ClientGone */
function waitFor({ api, clientRequest, response }: Exchange, seconds: number): Promise<void> {
  // The caller chose the duration, so this is not a slow request.
  clientRequest.isStream = true;
  return new Promise((resolve, reject) => {
    if (response.destroyed) throw new ClientGone();
    const timer = api.member.admission.clock.after(seconds * 1000, resolve);
    response.once('close', () => {
      timer.cancel();
      reject(new ClientGone());
    });
  });
}
