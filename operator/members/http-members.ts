/** Implements `Members` over the HTTP API of the members of one RaftCluster. */

import type { ApiTransfer } from '../../client/api/membership.ts';
import { Client } from '../../client/client.ts';
import type { QuorateError } from '../../client/errors.ts';
import { podHost, ports } from '../api/names.ts';
import { httpUsers } from './http-users.ts';
import { podFetch, type Send } from './pod-fetch.ts';
import type { Members } from './types.ts';

export type HttpMembersOptions = {
  readonly peerServiceName: string;
  readonly namespace: string;
  readonly scheme: 'http' | 'https';
  /** The admin token from the cluster's Secret; null before the Secret exists. */
  readonly token: string | null;
  /** The key of the members' preStop hook. */
  readonly prestopKey: string;
  readonly fetch: Send;
  /** Extra time added to each deadline for a caller that is far from the members; defaults to 0. */
  readonly distanceMs?: number;
};

/** The deadline for requests that a member serves from its local state. */
const LOCAL_DEADLINE_MS = 2000;
/**
 * The deadline for calling the preStop hook. It is short because the hook makes the member unready immediately, and its
 * response is not needed.
 */
const HOOK_DEADLINE_MS = 500;
/** The deadline for requests that need a quorum. */
const QUORUM_DEADLINE_MS = 3000;
/**
 * The deadline for changes, which wait for disk writes. A membership change waits for a quorum, and a joint change does
 * so twice.
 */
const CHANGE_DEADLINE_MS = 8000;

/** Each call tries each member only once. If the call fails, the next reconciliation retries it. */
export function httpMembers(options: HttpMembersOptions): Members {
  const { peerServiceName, namespace, scheme, token, prestopKey, fetch, distanceMs = 0 } = options;
  const urlOf = (name: string) => `${scheme}://${podHost(peerServiceName, namespace, name)}:${ports.client}`;

  async function call<T>(
    names: readonly string[],
    deadlineMs: number,
    send: (client: Client, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const timeoutMs = deadlineMs + distanceMs;
    const ending = new AbortController();
    let failures = 0;
    const client = new Client({
      endpoints: names.map(urlOf),
      token: token ?? undefined,
      timeoutMs,
      attemptTimeoutMs: timeoutMs,
      fetch: podFetch(fetch),
      onRetry: (error: QuorateError) => {
        failures++;
        if (failures >= names.length) ending.abort(error);
      },
    });
    return send(client, ending.signal);
  }

  return {
    isOpening: async (name) => {
      const url = `http://${podHost(peerServiceName, namespace, name)}:${ports.health}/readyz`;
      try {
        const response = await podFetch(fetch)(url, { signal: AbortSignal.timeout(LOCAL_DEADLINE_MS + distanceMs) });
        return ((await response.json()) as { readonly opening?: unknown } | null)?.opening === true;
      } catch {
        return false;
      }
    },
    status: (name) => call([name], LOCAL_DEADLINE_MS, (client, signal) => client.status({ signal })),
    cluster: (names) => call(names, QUORUM_DEADLINE_MS, (client, signal) => client.cluster({ signal })),
    bootstrap: (name, record) =>
      call([name], CHANGE_DEADLINE_MS, (client, signal) => client.bootstrap(record, { signal })),
    join: (name, record) => call([name], CHANGE_DEADLINE_MS, (client, signal) => client.join(record, { signal })),
    recover: (name, record) => call([name], CHANGE_DEADLINE_MS, (client, signal) => client.recover(record, { signal })),
    stopTogether: (name) => call([name], LOCAL_DEADLINE_MS, (client, signal) => client.stopTogether({ signal })),
    leaveServices: async (name) => {
      const url = `http://${podHost(peerServiceName, namespace, name)}:${ports.health}/prestop/${prestopKey}`;
      const response = await podFetch(fetch)(url, { signal: AbortSignal.timeout(HOOK_DEADLINE_MS) }).catch(() => null);
      await response?.body?.cancel().catch(() => undefined);
    },
    quorumElsewhere: (name) => call([name], LOCAL_DEADLINE_MS, (client, signal) => client.quorumElsewhere({ signal })),
    addMember: (names, member) =>
      call(names, CHANGE_DEADLINE_MS, (client, signal) => client.addMember(member, { signal })),
    promote: (names, id, expected) =>
      call(names, CHANGE_DEADLINE_MS, (client, signal) => client.promoteMember(id, expected, { signal })),
    remove: (names, id, expected) =>
      call(names, CHANGE_DEADLINE_MS, (client, signal) => client.removeMember(id, expected, { signal })),
    replaceVoters: (names, target) =>
      call(names, CHANGE_DEADLINE_MS, (client, signal) => client.replaceVoters(target, { signal })),
    transferLeader: async (names, to) => {
      const target: ApiTransfer = { to };
      await call(names, CHANGE_DEADLINE_MS, (client, signal) => client.transferLeader(target, { signal }));
    },
    raiseRevision: async (names, revision) => {
      await call(names, CHANGE_DEADLINE_MS, (client, signal) => client.raiseRevision(revision, { signal }));
    },
    changeReplication: async (names, change) => {
      await call(names, CHANGE_DEADLINE_MS, (client, signal) => client.changeReplication(change, { signal }));
    },
    users: (names) => {
      const timeoutMs = CHANGE_DEADLINE_MS + distanceMs;
      // The lists of users, roles, permissions and quotas can be long, so only `USER_LIST_LIMITS` bounds their transfer.
      return httpUsers({
        endpoints: names.map(urlOf),
        token: token ?? undefined,
        timeoutMs,
        timeoutExcludesTransfers: true,
        fetch,
      });
    },
  };
}
